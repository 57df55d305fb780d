/** When clients count as even, and who sheds how many. */
import { expect, test } from "vitest";
import { findIdle, planShedding } from "../../src/health/index.ts";

const serversOf = (counts: readonly number[]) => counts.map((clients) => ({ clients }));

test.for([[], [0], [500], [0, 0, 0], [3, 0, 0], [12, 10, 9], [1050, 1000, 950]])(
  "the clients %j are even",
  (counts) => {
    expect(planShedding(serversOf(counts))).toEqual([]);
    expect(findIdle(serversOf(counts))).toEqual([]);
  },
);

test("servers above the mean shed their surplus, and at least one client", () => {
  const shedOf = (...counts: number[]): number[] =>
    planShedding(serversOf(counts)).map(({ server, percentage }) =>
      Math.round((server.clients * percentage) / 100),
    );
  expect(shedOf(12, 19, 0)).toEqual([9, 2]);
  expect(shedOf(11, 11, 11, 11, 11, 11, 8)).toEqual([1, 1, 1, 1, 1, 1]);
});

test("a server is idle only beside busy ones", () => {
  expect(findIdle(serversOf([19, 12, 1]))).toEqual([{ clients: 1 }]);
  expect(findIdle(serversOf([19, 12, 5]))).toEqual([]);
  expect(findIdle(serversOf([5, 4, 0]))).toEqual([]);
});
