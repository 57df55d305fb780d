import { expect, test } from "vitest";
import { Meter } from "../../bench/loads/meter.ts";
import { Pipeline } from "../../bench/loads/pipeline.ts";
import { USUAL } from "../../bench/rows/rows.ts";
import { RequestSource, prepareFrames } from "../../bench/workload.ts";

const LOCK = "/ensemble-bench/new-a-0000000042";

/** A pipeline that has asked for a lock, on a socket that never gets its bytes out. */
function askForLock(dueMs = 0) {
  const options = { ...USUAL, mix: "locks", nodeCount: 1 } as const;
  const written: Buffer[] = [];
  const socket = {
    setSink: () => undefined,
    write: (bytes: Buffer) => void written.push(bytes),
    isFlushed: false,
  };
  const meter = new Meter();
  const pipeline = new Pipeline(
    socket,
    new RequestSource(options, prepareFrames(options), "a"),
    2,
    meter,
  );
  pipeline.send(1, dueMs);
  const reply = ({ xid = 1, code = 0, path = LOCK }): void => {
    const bytes = Buffer.concat([Buffer.alloc(20), Buffer.from(path)]);
    bytes.writeInt32BE(xid, 0);
    bytes.writeInt32BE(code, 12);
    pipeline.onReply(bytes, 0, bytes.length);
  };
  return { pipeline, written, meter, reply };
}

test("a lock is deleted once, by the name in its reply, and unsent bytes stay intact", () => {
  const { pipeline, written, reply } = askForLock();
  reply({});
  pipeline.send(1, 0);
  pipeline.send(1, 0);
  expect(written.map((frame) => frame.readInt32BE(8))).toEqual([1, 2, 1]);
  expect(written[1]!.toString()).toContain(LOCK);
});

test("a latency counts from the time when the request was due", () => {
  const { meter, reply } = askForLock(performance.now() - 60_000);
  reply({});
  expect(meter.latencies.quantileUs(1)).toBeGreaterThan(59e6);
});

test("wrong replies are noticed", () => {
  expect(() => askForLock().reply({ xid: 2 })).toThrow("got xid 2, expected 1");
  expect(() => askForLock().reply({ path: "/" })).toThrow("21 bytes, expected 52");
  const { meter, reply } = askForLock();
  reply({ code: -101 });
  expect(meter.errors).toBe(1);
});
