/** Change readers over a fake replica: progress, work per turn, and open logs. */
import { setImmediate as settle } from "node:timers/promises";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import type { ServerConfig } from "../../../src/config/index.ts";
import { ChangeReader } from "../../../src/server/feeds/changes/change-reader.ts";
import { ChangeReaders } from "../../../src/server/feeds/changes/change-readers.ts";
import type { Replica } from "../../../src/server/replica/replica.ts";
import { DataTree } from "../../../src/tree/index.ts";
import { JuteWriter, OpCode, TxnView, runOf, writeTxn } from "../../../src/wire/index.ts";
import { History } from "../../../src/zab/history.ts";
import { SLOW } from "../../support/scale.ts";

const START = 0x1_0000_0000n;
const MB = 1024 * 1024;

const times = <T>(length: number, make: (at: number) => T): T[] =>
  Array.from({ length }, (_, at) => make(at));

class Server {
  nowMs = 0;
  openLogs = 0;
  /** How long it takes to find a zxid in the log. */
  seekMs = 0;
  readonly readers: ChangeReaders;
  readonly #tree = new DataTree();
  readonly #history: History;
  readonly #log: { zxid: bigint; payload: Buffer }[] = [];

  constructor(entriesMax: number) {
    this.#history = new History({ entriesMax, bytesMax: Infinity }, START);
    this.#tree.lastProcessedZxid = START;
    const replica = {
      tree: this.#tree,
      peer: { history: this.#history, historyId: null, currentEpoch: 1 },
      turns: { nowMs: () => this.nowMs },
      logSync: { open: (zxid: bigint) => this.#open(zxid) },
      isServing: true,
      snapshotCount: 0,
      schedule: () => undefined,
    };
    const config = { skipAcl: true, live: { changeReadersMax: 10_000 } };
    this.readers = new ChangeReaders(replica as unknown as Replica, config as ServerConfig);
  }

  write(path: string, bytes: number): bigint {
    const [zxid, type, writer] = [++this.#tree.lastProcessedZxid, OpCode.setData, new JuteWriter()];
    const header = { clientId: 1n, cxid: 1, zxid, timeMs: 1, type };
    writeTxn(writer, header, { type, path, data: Buffer.alloc(bytes), version: 1 }, null);
    const payload = writer.takeCopy();
    this.#log.push({ zxid, payload });
    this.#history.push(runOf(payload));
    this.readers.applied(new TxnView().read(payload, 0, payload.length));
    return zxid;
  }

  /** Each reader that is awake pulls once per round. */
  async run(readers: readonly Reader[], rounds: number, turnsPerRound = 1): Promise<void> {
    for (let round = 0; round < rounds; round++) {
      for (const reader of readers) if (reader.isAwake) reader.pull(this);
      for (let turn = 0; turn < turnsPerRound; turn++) {
        this.readers.flush(this.nowMs);
        await settle();
      }
    }
  }

  #open(position: bigint) {
    this.openLogs += 1;
    this.nowMs += this.seekMs;
    let [at, isOpen] = [Number(position - START), true];
    const read = () => {
      const from = at;
      for (let bytes = 0; bytes < MB / 4 && at < this.#log.length; at++) {
        bytes += this.#log[at]!.payload.length;
      }
      return Promise.resolve(this.#log.slice(from, at));
    };
    const close = () => {
      if (isOpen) this.openLogs -= 1;
      isOpen = false;
      return Promise.resolve();
    };
    return Promise.resolve({ position, read, close });
  }
}

class Reader {
  readonly authInfo = [];
  readonly zxids: bigint[] = [];
  readonly path: string;
  after = START;
  isAwake = true;

  constructor(path: string) {
    this.path = path;
  }

  process(): void {
    this.isAwake = true;
  }

  pull({ readers }: Server): void {
    const batch = readers.pull(this, { id: 1, path: this.path, after: this.after, history: null });
    if ("code" in batch) throw new Error(batch.reason);
    this.zxids.push(...batch.txns.map(({ zxid }) => zxid));
    this.after = batch.position;
    this.isAwake = !batch.isDrained;
  }
}

function spyOnDecode() {
  const decode = vi.spyOn(TxnView.prototype, "decode");
  onTestFinished(() => decode.mockRestore());
  return decode;
}

describe.each([
  ["memory", Infinity],
  ["the log", 0],
])("a backlog in %s", (_, entriesMax) => {
  test("is decoded once, even if it is larger than all queues", SLOW, async () => {
    const [server, reader, decode] = [new Server(entriesMax), new Reader("/a"), spyOnDecode()];
    const zxids = times(200, () => server.write("/a", 200_000));
    await server.run([reader], 1, 20);
    expect(decode.mock.calls.length).toBeLessThan(10);
    await server.run([reader], 210);
    expect(reader.zxids).toEqual(zxids);
    expect(decode).toHaveBeenCalledTimes(200);
  });

  test("may hold a transaction that is larger than all queues", SLOW, async () => {
    const [server, reader] = [new Server(entriesMax), new Reader("/a")];
    const zxids = [1, 33 * MB, 1].map((bytes) => server.write("/a", bytes));
    await server.run([reader], 10, 3);
    expect(reader.zxids).toEqual(zxids);
  });

  test("is not decoded again for readers that compete for memory", SLOW, async () => {
    const [server, decode] = [new Server(entriesMax), spyOnDecode()];
    const readers = times(50, (at) => new Reader(`/${at}`));
    const zxids = readers.map(({ path }) => [server.write(path, MB)]);
    await server.run(readers, 1, 60);
    expect(decode.mock.calls.length).toBeLessThanOrEqual(36);
    await server.run(readers, 3, 60);
    expect(readers.map((reader) => reader.zxids)).toEqual(zxids);
    expect(decode).toHaveBeenCalledTimes(50);
  });

  test("is delivered although a stalled reader has filled the queues", async () => {
    const [server, reader] = [new Server(entriesMax), new Reader("/a")];
    server.write("/stalled", 33 * MB);
    const zxid = server.write("/a", 1);
    await server.run([new Reader("/stalled"), reader], 1, 3);
    server.nowMs += 5000;
    await server.run([reader], 5);
    expect(reader.zxids).toEqual([zxid]);
  });

  test("takes several turns if many readers share it", async () => {
    const [server, readers] = [new Server(entriesMax), times(500, () => new Reader("/a"))];
    times(2000, () => server.write("/a", 1));
    // A spy would record each call.
    const wake = Object.getOwnPropertyDescriptor(ChangeReader.prototype, "wake")!;
    onTestFinished(() => void Object.defineProperty(ChangeReader.prototype, "wake", wake));
    let queued = 0;
    ChangeReader.prototype.wake = () => {
      queued += 1;
    };
    await server.run(readers, 1, 2);
    expect(queued).toBeGreaterThan(0);
    expect(queued).toBeLessThan(600_000);
  });

  test("is delivered in order to readers of different speeds, while it grows", async () => {
    const [server, readers] = [new Server(entriesMax), times(7, (at) => new Reader(`/${at % 3}`))];
    const zxids: bigint[] = [];
    for (let round = 0; round < 100; round++) {
      times(round % 25 === 0 ? 90 : 2, () =>
        zxids.push(server.write(`/${zxids.length % 3}`, 60_000)),
      );
      await server.run(
        readers.filter((_reader, at) => round % (at + 1) === 0),
        1,
      );
    }
    await server.run(readers, 400);
    for (const { path, zxids: seen } of readers) {
      expect(seen).toEqual(zxids.filter((_zxid, at) => path === `/${at % 3}`));
    }
  });
});

test("a slow seek in the log is not restarted", async () => {
  const [server, reader] = [new Server(0), new Reader("/a")];
  const zxid = server.write("/a", 1);
  server.seekMs = 31_000;
  await server.run([reader], 10);
  expect(reader.zxids).toEqual([zxid]);
});

test("the log is closed with the last reader's connection, without another turn", async () => {
  const [server, reader] = [new Server(0), new Reader("/a")];
  times(3, () => server.write("/a", MB));
  await server.run([reader], 1, 3);
  expect(server.openLogs).toBe(1);
  server.readers.closed(reader);
  expect(server.openLogs).toBe(0);
});

test("the reader of a quiet path learns a newer zxid within a second, if there is one", async () => {
  const [server, reader] = [new Server(0), new Reader("/quiet")];
  await server.run([reader], 1);
  const zxid = server.write("/busy", 1);
  server.nowMs += 1000;
  await server.run([reader], 2);
  expect(reader.after).toBe(zxid);
  server.nowMs += 1000;
  await server.run([], 1);
  expect(reader.isAwake).toBe(false);
});
