/** A loop over `changes` whose server no longer has its position. */
import { expect, onTestFinished, test, vi } from "vitest";
import { connect, type ChangeSet, type Transport } from "../../src/client/index.ts";
import { CHANGES_OP, CHANGES_PROBE, JuteReader, JuteWriter, OpCode } from "../../src/wire/index.ts";
import { readChangesRequest, writeChangesReply } from "../../src/wire/index.ts";
import { DEADLINE_MS } from "../support/deadline.ts";
import { accepted, reply, requestsOf, type SeenRequest } from "./support/server-bytes.ts";

/** The zxid at which a server's log begins, or why it sends no changes. */
type Server = bigint | "down" | "zookeeper";

const LAST_ZXID = 3n;

/** Each transaction deletes a znode that is named after the server that sends it. */
function answer(host: string, server: Server, { xid, op, body }: SeenRequest): Buffer {
  const writer = new JuteWriter();
  if (typeof server !== "bigint") writer.writeString(CHANGES_PROBE.question);
  else if (op === OpCode.sync) writer.writeString(CHANGES_PROBE.answer);
  else if (op === CHANGES_OP) {
    const { after, path } = readChangesRequest(new JuteReader(body));
    const changes = [{ type: "delete", path: `${path ?? ""}/${host}` } as const];
    const txns = [{ zxid: after + 1n, timeMs: 1, changes }];
    const batch = { history: "h", position: after + 1n, isDrained: false, hasHidden: false, txns };
    writeChangesReply(writer, after < server ? { code: "tooOld", reason: host } : batch);
  }
  return reply(xid, { zxid: LAST_ZXID, body: writer.takeCopy() });
}

/** The client's session is with `own`. It tries the others in their order. */
async function start(others: Record<string, Server>) {
  const servers: Record<string, Server> = { own: LAST_ZXID, ...others };
  const links: { host: string; ops: number[]; isOpen: boolean }[] = [];
  const transport: Transport = {
    connect({ host }, handlers) {
      const server = servers[host]!;
      const link = { host, ops: [] as number[], isOpen: server !== "down" };
      links.push(link);
      queueMicrotask(() => (link.isOpen ? handlers.opened() : handlers.closed(null)));
      let isAccepted = false;
      const send = (bytes: Buffer): void => {
        const requests = isAccepted ? requestsOf(bytes) : [];
        link.ops.push(...requests.map(({ op }) => op));
        const replies = isAccepted
          ? requests.map((one) => answer(host, server, one))
          : [accepted()];
        isAccepted = true;
        queueMicrotask(() => handlers.received(Buffer.concat(replies)));
      };
      return { send, close: () => void (link.isOpen = false) };
    },
  };
  const options = { transport, followMembers: false, random: { next: () => 0.999 } };
  const client = await connect(`${Object.keys(servers).join()}/chroot`, options);
  onTestFinished(() => client.close());
  const expectOpen = (...hosts: string[]) =>
    vi.waitFor(
      () => expect(links.flatMap((one) => (one.isOpen ? one.host : []))).toEqual(hosts),
      DEADLINE_MS,
    );
  return { client, links, expectOpen, follow: () => client.changes("/a", { after: 1n }) };
}

async function take(loop: AsyncIterator<ChangeSet, void>, count: number): Promise<string[]> {
  const seen: string[] = [];
  while (seen.length < count) {
    const { zxid, changes } = (await loop.next()).value!;
    seen.push(`${zxid} ${changes[0]!.path}`);
  }
  return seen;
}

test("reads the gap from another server, and leaves the session where it is", async () => {
  const { client, links, follow, expectOpen } = await start({ b: 2n, c: "zookeeper", d: 0n });
  await client.addAuth("digest", "user:password");
  expect(await take(follow(), 3)).toEqual(["2 /a/d", "3 /a/d", "4 /a/own"]);
  expect(links.map(({ host }) => host)).toEqual(["own", "b", "c", "d"]);
  expect(links[3]?.ops[0]).toBe(OpCode.auth);
  await expectOpen("own");
});

test("syncs its own server before it yields the change of another", async () => {
  const { links, follow } = await start({ b: 0n });
  await take(follow(), 1);
  expect(links[0]?.ops.at(-1)).toBe(OpCode.sync);
});

test("throws tooOld when each server has refused or is unreachable", async () => {
  const { links, follow, expectOpen } = await start({ b: "down", c: 2n });
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const failure = take(follow(), 1).catch((error: unknown) => error);
  await vi.advanceTimersByTimeAsync(15_000);
  expect(await failure).toMatchObject({ code: "tooOld" });
  expect(new Set(links.map(({ host }) => host))).toEqual(new Set(["own", "b", "c"]));
  await expectOpen("own");
});

test("shares the extra session with other loops, until the last one ends", async () => {
  const { links, follow, expectOpen } = await start({ b: 0n });
  const [first, second] = [follow(), follow()];
  await Promise.all([take(first, 1), take(second, 1)]);
  await first.return();
  expect(await take(second, 1)).toEqual(["3 /a/b"]);
  await second.return();
  expect(links).toHaveLength(2);
  await expectOpen("own");
});

test("closes the extra session with the client, even if nobody resumes the loop", async () => {
  const { client, links, follow, expectOpen } = await start({ b: 0n, c: 0n });
  const loop = follow();
  await take(loop, 1);
  await client.close();
  await expectOpen();
  expect((await loop.next()).done).toBe(true);
  expect(links).toHaveLength(2);
});

test("shares no extra session that lacks some of the client's credentials", async () => {
  const { client, links, follow } = await start({ b: 0n });
  await take(follow(), 1);
  await client.addAuth("digest", "user:password");
  await take(follow(), 1);
  expect(links.at(-1)?.ops).toContain(OpCode.auth);
});
