/** Names the version that a server reports, and tells whether this release supports it. */
import { PREVIOUS_RELEASE, isOutsideSupportWindow, nameRelease, releaseOf } from "../base/index.ts";

/** Returns the step for servers that run a release older than the previous one. */
export function stepForOldRelease(who: string): string {
  return (
    `upgrade ${who} to ${PREVIOUS_RELEASE} first, or stop all servers and upgrade them together: ` +
    "see 'ensemble docs operate/upgrade#upgrade-from-an-older-release'"
  );
}

/** Returns a name such as `Ensemble 1.2.3` or `ZooKeeper 3.9.4`. */
export function nameVersion(version: string): string {
  const release = releaseOf(version);
  if (release === null) return `ZooKeeper ${version.replace(/-.*/u, "")}`;
  return `Ensemble ${nameRelease(release)}`;
}

/** Returns "runs ..., which is older than ..."; null for a supported or an unknown version. */
export function describeOldRelease(version: string | null): string | null {
  if (version === null) return null;
  const release = releaseOf(version);
  if (release === null || !isOutsideSupportWindow(release)) return null;
  const name = nameVersion(version);
  return `runs ${name}, which is older than the previous release, ${PREVIOUS_RELEASE}`;
}
