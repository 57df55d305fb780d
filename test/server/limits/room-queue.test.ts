/** The order in which connections get room for long frames. */
import { expect, test } from "vitest";
import { RoomQueue } from "../../../src/server/limits/room-queue.ts";

test("addresses take turns, and a waiter that asks again keeps its place", () => {
  const queue = new RoomQueue();
  const waiters = ["a", "a", "a", "b", "c", "b"].map((address, wantedBytes) => ({
    address,
    wantedBytes,
    grant: () => undefined,
  }));
  for (const waiter of [...waiters, waiters[0]!]) queue.add(waiter);
  queue.delete(waiters[4]!);
  queue.delete(waiters[4]!);
  const order: (number | undefined)[] = [];
  while (!queue.isEmpty) {
    order.push(queue.peek()?.wantedBytes);
    queue.shift();
  }
  expect(order).toEqual([0, 3, 1, 5, 2]);
});
