/** Simulates whole servers under faults that ordinary seeds seldom draw. */
import { expect, test } from "vitest";
import {
  crashingLeaders,
  deletedFiles,
  deposedReaders,
  expiringOwners,
  halfKnownChanges,
  missedMoves,
  lateWrites,
  lostReplies,
  lostResults,
} from "./mutations/circumstances.ts";
import { runSeeds } from "./run-seeds.ts";

const EXPIRY_SEEDS = 20;
const DELETION_SEEDS = 60;
const FAILOVER_SEEDS = 20;
const RECOVERY_SEEDS = 25;
const READ_SEEDS = 50;
const BLACKOUT_SEEDS = 150;

test("no watch is lost when connections break while sessions with ephemeral nodes expire", async () => {
  const seeds = Array.from({ length: EXPIRY_SEEDS }, (_, index) => index + 1);
  const results = await Promise.all(
    [1, 3].map((voters) => runSeeds({ seeds, override: { ...expiringOwners, voters } })),
  );
  expect(results.flat().flatMap(({ failure }) => failure?.message ?? [])).toEqual([]);
  const expired = results.flat().reduce((sum, result) => sum + result.expired, 0);
  expect(expired).toBeGreaterThan(seeds.length * 25);
});

test("a leader is found after a blackout in the middle of a change of the voters", async () => {
  const seeds = Array.from({ length: BLACKOUT_SEEDS }, (_, index) => index + 1);
  const results = await Promise.all(
    [3, 4].map((voters) => runSeeds({ seeds, override: { ...halfKnownChanges, voters } })),
  );
  expect(results.flat().flatMap(({ failure }) => failure?.message ?? [])).toEqual([]);
  expect(results.flat().filter(({ epochs }) => epochs > 1).length).toBeGreaterThan(seeds.length);
});

test.each([
  ["lost replies", lostReplies],
  ["lost results", lostResults],
  ["late writes", lateWrites],
  ["late writes of observers", { ...lateWrites, observers: 2, observerMasters: true }],
])("writes take effect exactly once despite %s", async (_, override) => {
  const seeds = Array.from({ length: RECOVERY_SEEDS }, (__, index) => index + 1);
  const results = await runSeeds({ seeds, override });
  expect(results.flatMap(({ failure }) => failure?.message ?? [])).toEqual([]);
});

test("no write is lost when files are deleted under running servers", async () => {
  const seeds = Array.from({ length: DELETION_SEEDS }, (_, index) => index + 1);
  const results = await Promise.all(
    [1, 3].map((voters) => runSeeds({ seeds, override: { ...deletedFiles, voters } })),
  );
  expect(results.flat().flatMap(({ failure }) => failure?.message ?? [])).toEqual([]);
  expect(results.flat().filter(({ epochs }) => epochs > 1).length).toBeGreaterThan(seeds.length);
});

test("linearizable reads show all acknowledged writes, also at deposed leaders", async () => {
  const seeds = Array.from({ length: READ_SEEDS }, (_, index) => index + 1);
  const results = await Promise.all(
    [{ isLinearizable: true }, deposedReaders].map((override) => runSeeds({ seeds, override })),
  );
  expect(results.flat().flatMap(({ failure }) => failure?.message ?? [])).toEqual([]);
  expect(results.flat().filter(({ epochs }) => epochs > 1).length).toBeGreaterThan(seeds.length);
});

test.each([
  ["leader crashes", crashingLeaders],
  ["crashes in a row", { ...crashingLeaders, voters: 5, observers: 1, isLinearizable: true }],
  ["unnoticed session moves", missedMoves],
])("requests in flight get their true answers through %s", async (_name, override) => {
  const seeds = Array.from({ length: FAILOVER_SEEDS }, (_, index) => index + 1);
  const results = await runSeeds({ seeds, override });
  expect(results.flatMap(({ failure }) => failure?.message ?? [])).toEqual([]);
  expect(results.reduce((sum, { epochs }) => sum + epochs, 0)).toBeGreaterThan(seeds.length * 3);
});
