/** A leader's queues for the requests of its learners. A request is known by its cxid. */
import { expect, test } from "vitest";
import { Flow, Scheduler, Share } from "../../../src/server/accounts/index.ts";
import { ForwardedRequests } from "../../../src/server/requests/forwarded-requests.ts";
import { JuteWriter, OpCode, PacketType, type TxnHeader } from "../../../src/wire/index.ts";

const MB = 1_000_000;

function start() {
  const state = { nowMs: 0, isUrgent: false, closedLinks: new Set<number>() };
  const taken: (number | "revalidation" | "refusal")[] = [];
  const proposed: bigint[] = [];
  const shares = { shop: new Share(), bank: new Share() };
  const scheduler = new Scheduler(
    () => state.nowMs,
    () => undefined,
  );
  const forwarded = new ForwardedRequests({
    scheduler,
    accounts: { shareOf: (_, [login]) => shares[login!.id as keyof typeof shares] },
    isOpen: (link) => !state.closedLinks.has(link),
    isUrgent: () => state.isUrgent,
    take: (_, { cxid, type }) => {
      taken.push(cxid);
      if (type === OpCode.sync) return undefined;
      proposed.push(BigInt(cxid));
      return BigInt(cxid);
    },
    revalidate: () => taken.push("revalidation"),
    refused: () => taken.push("refusal"),
  });
  const receive = (link: number, type: PacketType, data: Buffer, id = "shop"): void => {
    forwarded.receive(link, { type, zxid: -1n, data, authInfo: [{ scheme: "sasl", id }] });
    scheduler.stop();
  };
  const send = (
    link: number,
    cxid: number,
    { id = "shop", bytes = 2 * MB, isSync = false } = {},
  ) => {
    const data = new JuteWriter();
    data.writeLong(1n);
    data.writeInt(cxid);
    data.writeInt(isSync ? OpCode.sync : OpCode.setData);
    data.writeRaw(Buffer.alloc(bytes));
    receive(link, PacketType.request, data.take(), id);
  };
  const turn = (): void => {
    scheduler.serve();
    forwarded.tick();
  };
  const commit = (applyMs = 0): void => {
    forwarded.applying({ zxid: proposed.shift() } as TxnHeader);
    state.nowMs += applyMs;
    turn();
  };
  send(9, 0, { id: "bank", bytes: 0, isSync: true });
  taken.length = 0;
  return { state, taken, scheduler, shares, forwarded, receive, send, turn, commit };
}

test("an account has one window, whichever links bring its writes", () => {
  const { taken, send, commit } = start();
  for (const cxid of [1, 2]) send(2, cxid);
  for (const cxid of [3, 4]) send(4, cxid);
  send(6, 5, { id: "bank", bytes: 10 });
  expect(taken).toEqual([1, 5]);
  for (let count = 0; count < 5; count++) commit(1);
  expect(taken.toSorted()).toEqual([1, 2, 3, 4, 5]);
});

test("a link keeps the order of writes, syncs and revalidations of all accounts", () => {
  const { taken, receive, send, commit } = start();
  send(2, 1);
  send(2, 2);
  send(2, 3, { id: "bank", bytes: 10, isSync: true });
  receive(2, PacketType.revalidate, Buffer.alloc(12));
  send(2, 4, { id: "bank", bytes: 10 });
  expect(taken).toEqual([1]);
  commit();
  expect(taken).toEqual([1, 2, 3, "revalidation", 4]);
});

test("a busy link leaves every other place to its account's clients on the leader", () => {
  const { taken, scheduler, shares, send, commit } = start();
  for (let cxid = 1; cxid <= 10; cxid++) send(2, cxid);
  const local: Flow = new Flow(shares.shop, () => {
    if (scheduler.admit(local, OpCode.setData, 10, true)) taken.push(0);
  });
  local.resume();
  for (let count = 0; count < 3; count++) commit(1);
  expect(taken).toContain(0);
});

test("the time to apply a write is charged to its account", () => {
  const { shares, send, commit } = start();
  send(2, 1);
  commit(7);
  expect([shares.shop.busyMs, shares.shop.bytesInFlight, shares.bank.busyMs]).toEqual([7, 0, 0]);
});

test("requests that wait on a link that has closed are never proposed", () => {
  const { state, taken, send, commit } = start();
  for (const cxid of [1, 2, 3]) send(2, cxid);
  state.closedLinks.add(2);
  commit();
  send(4, 2);
  commit();
  expect(taken).toEqual([1, 2]);
});

test("the end of the role drops all requests, and opens the windows", () => {
  const { taken, shares, forwarded, send, turn } = start();
  for (const cxid of [1, 2]) send(2, cxid);
  forwarded.reset();
  turn();
  expect([taken, shares.shop.bytesInFlight]).toEqual([[1], 0]);
});

test("nothing waits during a leadership transfer", () => {
  const { state, taken, send, turn } = start();
  for (const cxid of [1, 2, 3]) send(2, cxid);
  state.isUrgent = true;
  turn();
  expect(taken).toEqual([1, 2, 3]);
});

test("at most 32 MiB wait on a link", () => {
  const { taken, send } = start();
  for (let cxid = 1; cxid <= 20; cxid++) send(2, cxid);
  expect(taken).toEqual([1, 2, 3, 4]);
});

test("a malformed packet that has waited ends its link's requests", () => {
  const { taken, receive, send, commit } = start();
  for (const cxid of [1, 2]) send(2, cxid);
  receive(2, PacketType.request, Buffer.alloc(3));
  send(2, 3);
  commit();
  commit();
  expect(taken).toEqual([1, 2, "refusal"]);
});

test("a transaction that a client here has taken for its own lands with the next one", () => {
  const { shares, forwarded, send } = start();
  for (const cxid of [1, 2]) send(2, cxid, { bytes: 10 });
  forwarded.applying({ zxid: 2n } as TxnHeader);
  expect(shares.shop.bytesInFlight).toBe(0);
});
