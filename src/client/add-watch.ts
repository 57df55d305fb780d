/** The request that sets a persistent watch. */
import { OpCode } from "../wire/index.ts";
import type { Caller } from "./caller.ts";
import type { AddWatchOptions } from "./client-options.ts";
import { readNothing } from "./replies.ts";
import type { Watcher } from "./session/watch-table.ts";

/** @param path a valid path of the client. */
export function addWatch(
  caller: Caller,
  path: string,
  watcher: Watcher,
  options: AddWatchOptions,
): Promise<void> {
  const kind = options.recursive === true ? "persistentRecursive" : "persistent";
  const watch = { kind, path: caller.chroot.toServer(path), watcher } as const;
  const parts = { op: OpCode.addWatch, action: "watch", path, watch, read: readNothing };
  return caller.call(parts, options, (writer) => {
    writer.writeString(watch.path);
    writer.writeInt(kind === "persistent" ? 0 : 1);
  });
}
