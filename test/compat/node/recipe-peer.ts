/** Uses our recipes on command, in a process that can be frozen. See `support/recipe-peer.ts`. */
import { createInterface } from "node:readline";
import { Counter, Election, Lock, Queue, ReadWriteLock, Semaphore } from "../../../src/index.ts";
import { MultiError, ZkError, connect } from "../../../src/index.ts";
import type { Hold, LockLayoutName, QueueItem } from "../../../src/index.ts";

const [servers = "", timeoutMs] = process.argv.slice(2);
const client = await connect(servers, {
  sessionTimeoutMs: Number(timeoutMs),
  firstConnectTimeoutMs: 600_000,
  // It must not find a way around the links that it is given.
  followMembers: false,
});
const holds = new Map<string, Hold>();
const items = new Map<string, QueueItem>();

function acquire(path: string, kind: string, layout: LockLayoutName): Promise<Hold> {
  if (kind === "lock") return new Lock(client, path, { layout }).acquire();
  if (kind === "semaphore") return new Semaphore(client, path, 2, { layout }).acquire();
  if (kind === "read" || kind === "write")
    return new ReadWriteLock(client, path, { layout })[kind].acquire();
  return new Election(client, path, layout === "kazoo" ? { layout } : {}).lead();
}

/** Finishes an item if there is one, and leaves a node for it that cannot be created twice. */
async function work(path: string, layout: LockLayoutName): Promise<void> {
  await using item = await new Queue(client, path, { layout }).tryTake();
  if (item === null) return;
  const ops = [{ type: "create", path: `/done/${layout}-${item.id}`, data: item.data }] as const;
  await item.done({ ops }).catch((error: unknown) => {
    const isClaimLost = error instanceof ZkError && error.code === "noNode";
    if (!isClaimLost || error instanceof MultiError) throw error;
  });
}

async function finish(queue: Queue, count: number): Promise<void> {
  let left = count;
  for await (const item of queue.items()) {
    await item.done();
    if (--left === 0) return;
  }
}

function orUnknown(error: unknown): string {
  if (error instanceof ZkError && error.outcomeUnknown) return "unknown";
  throw error;
}

async function run(path: string, verb: string, kind: string, text: string): Promise<unknown> {
  const layout = path.startsWith("/kazoo") ? "kazoo" : "curator";
  switch (verb) {
    case "acquire":
      return holds.set(path, await acquire(path, kind, layout)).get(path)!.path;
    case "release":
      return holds.get(path)!.release();
    case "is-held":
      return holds.get(path)!.isHeld;
    case "has-node":
      return [...holds.values()].some((hold) => hold.path === path && hold.isHeld);
    case "add":
      return new Counter(client, path, { format: kind === "text" ? kind : "int64" })
        .add()
        .catch(orUnknown);
    case "put":
      return new Queue(client, path, { layout }).put(text).catch(orUnknown);
    case "work":
      return work(path, layout).catch(orUnknown);
    case "finish":
      return finish(new Queue(client, path, { layout }), Number(kind));
    case "write":
      return holds.get(path)!.transaction().create("/stale").commit();
    case "claim":
      return items.set(path, await new Queue(client, path, { layout }).take()).get(path)!.data;
    case "done":
      return items.get(path)!.done();
    default:
      throw new RangeError(verb);
  }
}

for await (const line of createInterface(process.stdin)) {
  const [path = "", verb = "", kind = "", text = ""] = line.split(" ");
  run(path, verb, kind, text).then(
    (value) => console.log(`${path} ok ${String(value)}`),
    (error: unknown) => console.log(`${path} failed ${String(error)}`),
  );
}
await client.close();
