/**
 * Reports on watches: `wchs`, `wchc`, `wchp` and their admin commands. The long reports name a
 * limited number of watches to any caller (CVE-2017-5637). They come in pieces, so that other
 * clients need not wait for them. As in ZooKeeper, they leave out watches on lists of children.
 */
import type { Watcher } from "../../tree/index.ts";
import { formatHex } from "../../wire/index.ts";
import { ClientConnection } from "../clients/client-connection.ts";
import type { CallerRights } from "./caller-rights.ts";
import type { ServerFacts } from "./server-facts.ts";

/** Maximum number of watches that one report names. */
const REPORTED_WATCHES_MAX = 100_000;
/** One more tells that the report is incomplete. */
const COPIED_PATHS_MAX = REPORTED_WATCHES_MAX + 1;

/** Returns the text of `wchs`. */
export function formatWatchSummary({ clients }: ServerFacts): string {
  const { watchers, paths, count } = clients.watches.nodeWatches;
  return `${watchers} connections watching ${paths} paths\nTotal watches:${count}\n`;
}

/** Returns the text of `wchc`: the paths of each session. */
export function* formatPathsBySession(
  { clients }: ServerFacts,
  rights: CallerRights,
): Generator<string> {
  let left = REPORTED_WATCHES_MAX;
  for (const [watcher, paths] of clients.watches.pathsByWatcher(COPIED_PATHS_MAX)) {
    yield `${formatHex(sessionOf(watcher, rights))}\n`;
    for (const path of paths) {
      if (left === 0) {
        yield formatRest(clients.watches.nodeWatches.count);
        return;
      }
      left -= 1;
      yield `\t${rights.showPath(path)}\n`;
    }
  }
  yield "\n";
}

/** Returns the text of `wchp`: the sessions of each path. */
export function* formatSessionsByPath(
  { clients }: ServerFacts,
  rights: CallerRights,
): Generator<string> {
  let left = REPORTED_WATCHES_MAX;
  for (const [path, watchers] of clients.watches.watchersByPath()) {
    yield `${rights.showPath(path)}\n`;
    for (const watcher of watchers) {
      if (left === 0) {
        yield formatRest(clients.watches.nodeWatches.count);
        return;
      }
      left -= 1;
      yield `\t${formatHex(sessionOf(watcher, rights))}\n`;
    }
  }
  yield "\n";
}

/** Returns the session id and the path of each watch. */
export function* eachWatch(
  { clients }: ServerFacts,
  rights: CallerRights,
): Generator<readonly [sessionId: bigint, path: string]> {
  let left = REPORTED_WATCHES_MAX;
  for (const [watcher, paths] of clients.watches.pathsByWatcher(COPIED_PATHS_MAX)) {
    for (const path of paths) {
      if (left === 0) return;
      left -= 1;
      yield [sessionOf(watcher, rights), rights.showPath(path)];
    }
  }
}

function sessionOf(watcher: Watcher, { showSession }: CallerRights): bigint {
  return watcher instanceof ClientConnection ? showSession(watcher.sessionId) : 0n;
}

function formatRest(count: number): string {
  return `\nOnly ${REPORTED_WATCHES_MAX} of ${count} watches are shown\n`;
}
