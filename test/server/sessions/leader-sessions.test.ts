/** A leader takes over and ends many sessions in steps. A learner's report fits into a packet. */
import { expect, test } from "vitest";
import { LeaderSessions } from "../../../src/server/sessions/leader-sessions.ts";
import { SessionClock } from "../../../src/server/sessions/session-clock.ts";
import { SessionTouches } from "../../../src/server/sessions/session-touches.ts";
import { ErrorCode, OpCode } from "../../../src/wire/index.ts";

const TIMEOUT_MS = 4000;

function lead(count: number) {
  const time = { nowMs: 0 };
  const clock = new SessionClock({ monotonicMs: () => time.nowMs, wallMs: () => 0 });
  const all = new Map(Array.from({ length: count }, (_, id) => [BigInt(id), TIMEOUT_MS]));
  const leading = new LeaderSessions(1000, clock);
  leading.trackAll(all);
  const end = (id: bigint): void => {
    all.delete(id);
    leading.remove(id);
  };
  return { time, all, leading, end };
}

test("a new leader knows each session before it has taken over all", () => {
  const { leading, end } = lead(12_000);
  expect(leading.hasOverdue).toBe(true);
  expect(leading.admit(11_000n, OpCode.setData, 1, Buffer.alloc(0))).toBe(ErrorCode.ok);
  expect(leading.reopen(11_001n, TIMEOUT_MS, 2)).toBe(true);
  expect(leading.has(11_002n)).toBe(true);
  leading.admit(11_003n, OpCode.closeSession, 1, Buffer.alloc(0));
  end(11_004n);
  for (let turn = 0; turn < 2; turn++) expect(leading.expire(() => 1)).toEqual([]);
  expect(leading.hasOverdue).toBe(false);
  expect([11_000n, 11_001n].map((id) => leading.ownerOf(id))).toEqual([1, 2]);
  for (const id of [11_003n, 11_004n]) expect(leading.reopen(id, TIMEOUT_MS, 2)).toBe(false);
});

test.each([
  [4, 12_000, 500],
  [1000, 12, 2],
  [50_000, 3, 1],
])("at a cost of %d, %d dead sessions end %d at a time", (cost, count, atOnce) => {
  const { time, all, leading, end } = lead(count);
  for (let turn = 0; turn < 2; turn++) leading.expire(() => cost);
  time.nowMs = 2 * TIMEOUT_MS;
  for (let left = count; left > 0; left -= atOnce) {
    const expired = leading.expire(() => cost);
    expect([expired.length, leading.expire(() => cost)]).toEqual([atOnce, []]);
    expired.forEach(end);
  }
  expect(all.size).toBe(0);
});

test("sessions that do not fit into a report come first in the next", () => {
  const entry = (id: number): Buffer => Buffer.of(0, 0, 0, 0, 0, 0, 0, id, 0, 0, 0, 9);
  const touches = new SessionTouches();
  const reports = [0, 1].map(() => {
    touches.relay(Buffer.concat([1, 2, 3].map(entry)));
    return Buffer.from(touches.takeReport(30));
  });
  expect(Buffer.concat(reports)).toEqual(Buffer.concat([1, 2, 3, 1].map(entry)));
});
