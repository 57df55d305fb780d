/**
 * Identifies a source. Addresses change and clients cannot query an ensemble's identity, so this
 * uses the root's czxid and ctime. "/" is the same everywhere, so its oldest children are used.
 * A restore keeps them all, and shows only in the mark that it leaves.
 */
import { hasCode, type EnsembleClient } from "../../client/index.ts";
import { orNull } from "../../recipes/index.ts";
import { MARK_PATH, type Stat } from "../../wire/index.ts";
import { MirrorError } from "./mirror-error.ts";
import type { Side } from "./mirror-options.ts";
import { isReserved, type Origin } from "./state-format.ts";

const LANDMARKS_MAX = 16;
const CANDIDATES_MAX = 1000;

/** @throws MirrorError `source` when the source is missing or unreadable. */
export async function readOrigin({ client, root }: Side): Promise<Origin> {
  let paths = [root];
  try {
    await Promise.all([client.sync(), client.getData(root)]);
    if (root === "/") paths = (await client.getChildren(root)).children.map((name) => `/${name}`);
  } catch (error) {
    if (hasCode(error, "noNode")) throw refusal(root, "it does not exist");
    if (!hasCode(error, "noAuth")) throw error;
    throw refusal(root, "permission denied. Pass credentials with READ in --source-auth-file");
  }
  const candidates = paths.filter((path) => !isReserved(path)).slice(0, CANDIDATES_MAX);
  const stats = await Promise.all(candidates.map((path) => statOf(client, path)));
  const landmarks = stats
    .flatMap((stat, at) => (stat?.ephemeralOwner === 0n ? { path: candidates[at]!, stat } : []))
    .sort((left, right) => Number(left.stat.czxid - right.stat.czxid))
    .slice(0, LANDMARKS_MAX)
    .map(({ path, stat }) => ({ path, birth: creationIdOf(stat) }));
  if (landmarks.length === 0) throw refusal(root, "it has no readable persistent znode");
  const restoreMark = await readRestoreMark(client);
  return { root, landmarks, ...(restoreMark !== undefined && { restoreMark }) };
}

/** @throws MirrorError `source` if the source has none of the known landmarks, or was restored. */
export async function checkOrigin({ client, root }: Side, known: Origin): Promise<void> {
  if ((await hasLandmark(client, known)) && root === known.root) {
    await refuseRestored({ client, root }, known);
    return;
  }
  const reason =
    root === known.root
      ? "it was recreated, or this is a different ensemble"
      : `the target is a copy of '${known.root}'`;
  const advice = "If intended, add --accept-source, which deletes copies missing from this source";
  throw refusal(root, `${reason}.\n${advice}`);
}

async function refuseRestored({ client, root }: Side, known: Origin): Promise<void> {
  if (known.restoreMark === undefined) return;
  const mark = await readRestoreMark(client);
  if (mark === undefined || mark === known.restoreMark) return;
  const reason = "it was restored from a backup, so the target may have the only newer data";
  const advice = "Export what you need. Then add --accept-source, which rolls the target back too";
  throw refusal(root, `${reason}.\n${advice}`);
}

async function readRestoreMark(client: EnsembleClient): Promise<string | undefined> {
  return (await statOf(client, MARK_PATH))?.mzxid.toString();
}

export async function hasLandmark(client: EnsembleClient, { landmarks }: Origin): Promise<boolean> {
  const stats = await Promise.all(landmarks.map(({ path }) => statOf(client, path)));
  return stats.some((stat, at) => stat && creationIdOf(stat) === landmarks[at]!.birth);
}

/** Returns null for a znode that is missing or unreadable. */
export function statOf(client: EnsembleClient, path: string): Promise<Stat | null> {
  return orNull(client.exists(path), "noAuth");
}

function creationIdOf({ czxid, ctimeMs }: Stat): string {
  return `${czxid}@${ctimeMs}`;
}

function refusal(root: string, reason: string): MirrorError {
  return new MirrorError("source", `Cannot copy the source '${root}': ${reason}`);
}
