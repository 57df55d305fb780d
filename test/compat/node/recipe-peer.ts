/** Uses our recipes on command, in a process that can be frozen. See `support/recipe-peer.ts`. */
import { createInterface } from "node:readline";
import { Election, Lock, Queue, ReadWriteLock, Semaphore, connect } from "../../../src/index.ts";
import type { Hold, LockLayoutName, QueueItem } from "../../../src/index.ts";

const [servers = "", timeoutMs] = process.argv.slice(2);
const client = await connect(servers, {
  sessionTimeoutMs: Number(timeoutMs),
  firstConnectTimeoutMs: 60_000,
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

async function run(path: string, verb: string, kind: string): Promise<unknown> {
  const layout = path.startsWith("/kazoo") ? "kazoo" : "curator";
  switch (verb) {
    case "acquire":
      return holds.set(path, await acquire(path, kind, layout)).get(path)!.path;
    case "release":
      return holds.get(path)!.release();
    case "is-held":
      return holds.get(path)!.isHeld;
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
  const [path = "", verb = "", kind = ""] = line.split(" ");
  run(path, verb, kind).then(
    (value) => console.log(`${path} ok ${String(value)}`),
    (error: unknown) => console.log(`${path} failed ${String(error)}`),
  );
}
await client.close();
