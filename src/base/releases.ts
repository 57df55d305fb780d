/** The support window: a release works beside the previous one, and opens the data of all. */

/** The oldest release that may run beside this one, in a rolling upgrade or a rollback. */
export const PREVIOUS_RELEASE = "0.6.0";

/**
 * Returns the release in the version that a server reports, such as `3.9.5-ensemble-1.2.3`. It is
 * empty for the first releases, which reported none, and null for ZooKeeper.
 */
export function releaseOf(serverVersion: string): string | null {
  const match = /-ensemble(?:-([^\s,]+))?/u.exec(serverVersion);
  return match === null ? null : (match[1] ?? "");
}

/** Returns the name of a release that `releaseOf` has found. */
export function nameRelease(release: string): string {
  return release || "0.2.0 or earlier";
}

/**
 * Whether a release is older than the previous one. Patch numbers do not count. A name that is no
 * version, such as an image's tag `latest`, is not known to be older.
 */
export function isOutsideSupportWindow(release: string): boolean {
  if (release === "") return true;
  const given = minorOf(release);
  const oldest = minorOf(PREVIOUS_RELEASE);
  if (given === null || oldest === null) return false;
  return given.major === oldest.major ? given.minor < oldest.minor : given.major < oldest.major;
}

function minorOf(release: string): { major: number; minor: number } | null {
  const match = /^v?(\d+)\.(\d+)(?!\d)/u.exec(release);
  return match === null ? null : { major: Number(match[1]), minor: Number(match[2]) };
}
