import { expect, test } from "vitest";
import { seededRandom } from "../../../src/base/index.ts";
import { Contender, FairQueue, OVERDUE_MS } from "../../../src/server/accounts/fair-queue.ts";
import { VirtualClock } from "../../../src/server/accounts/fair-queue.ts";

function start() {
  const clock = new VirtualClock();
  const queue = new FairQueue<Contender>(clock);
  const add = (usedMs: number, nowMs = 0): Contender => {
    const member = Object.assign(new Contender(), { usedMs });
    queue.add(member, 0, nowMs);
    return member;
  };
  const take = (nowMs = 0): Contender => {
    const member = queue.peek(nowMs)!;
    queue.take(member);
    return member;
  };
  return { clock, queue, add, take };
}

test("the member that has used least is next, whoever enters and leaves", () => {
  const random = seededRandom(1);
  const { clock, queue, add, take } = start();
  const waiting = new Set<Contender>();
  for (let step = 0; step < 5000; step++) {
    const choice = random.next();
    if (choice < 0.52 || waiting.size === 0) {
      waiting.add(add(clock.ms + random.next() * 100));
    } else if (choice < 0.7) {
      const member = [...waiting][Math.floor(random.next() * waiting.size)]!;
      waiting.delete(member);
      queue.remove(member);
    } else {
      const leastMs = Math.min(...[...waiting].map(({ usedMs }) => usedMs));
      const member = take();
      expect([member.usedMs, waiting.delete(member)]).toEqual([leastMs, true]);
    }
    expect(queue.size).toBe(waiting.size);
  }
});

test("an idle member saves no credit, and a long pause leaves a bounded debt", () => {
  const { add, take } = start();
  add(500);
  take();
  expect([add(0).usedMs, add(60_000).usedMs]).toEqual([500, 1500]);
});

test("overdue members take every other place, oldest first", () => {
  const { add, take } = start();
  const overdue = [add(900), add(800)];
  const fresh = [add(1, OVERDUE_MS), add(2, OVERDUE_MS), add(3, OVERDUE_MS)];
  expect(take(OVERDUE_MS - 1)).toBe(fresh[0]);
  for (const member of [overdue[0], fresh[1], overdue[1], fresh[2]])
    expect(take(OVERDUE_MS)).toBe(member);
});

test("a member of another queue is not removed", () => {
  const [one, other] = [start(), start()];
  const member = one.add(0);
  other.add(0);
  other.queue.remove(member);
  expect([member.isWaiting, one.queue.size, other.queue.size]).toEqual([true, 1, 1]);
});
