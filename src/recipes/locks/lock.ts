/**
 * A lock that one client holds at a time. With the layout "curator", it is shared with Curator's
 * `InterProcessMutex`; with "kazoo", with kazoo's
 * `Lock`. The two do not see each other's nodes, so all who use a path must use one layout.
 */
import { checkOptions, is, type EnsembleClient } from "../../client/index.ts";
import { checkClientAndPath } from "../checks.ts";
import { lockLayouts, type LockLayoutName } from "./lock-layouts.ts";
import { QueuedLock } from "./queued-lock.ts";

/** Options of locks and semaphores. */
export interface LockOptions {
  /** Stored in the contender's node, to identify it. @default "" */
  readonly id?: string;
  /** The library to interoperate with. @default "curator" */
  readonly layout?: LockLayoutName;
}

/** Returns the options with their defaults. @throws ZkError `badArguments` */
export function readLockOptions(action: string, options: LockOptions): Required<LockOptions> {
  checkOptions(action, options, { id: is.text, layout: is.oneOf(Object.keys(lockLayouts)) });
  return { id: options.id ?? "", layout: options.layout ?? "curator" };
}

/** A distributed lock. Its path must contain only the nodes of holders and waiters. */
export class Lock extends QueuedLock {
  constructor(client: EnsembleClient, path: string, options: LockOptions = {}) {
    checkClientAndPath("make a Lock", client, path);
    const { id, layout } = readLockOptions("make a Lock", options);
    super({ client, path, layout: lockLayouts[layout], data: id });
  }
}
