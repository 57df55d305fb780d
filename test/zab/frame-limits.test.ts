/**
 * Tests of the limit for requests that may become transactions. It depends on what the members of
 * the ensemble accept.
 */
import { expect, test } from "vitest";
import { FrameLimits } from "../../src/zab/frame-limits.ts";

const ours = { knowsHandOver: true, takesProgress: false };

test("a leader applies the lowest request limit of itself and its learners", () => {
  const limits = new FrameLimits(4000, 1000);
  limits.lead();
  expect(limits.inForce).toBe(4000);
  limits.admit(2n, { ...ours, frameBytesMax: 3000 });
  expect(limits.inForce).toBe(3000);
  // ZooKeeper servers do not report a limit.
  limits.admit(3n, {});
  expect(limits.inForce).toBe(1000);
  limits.forget(3n);
  expect(limits.inForce).toBe(3000);
});

test("a learner applies and reports the lower of its own and its leader's request limit", () => {
  const limits = new FrameLimits(4000, 1000);
  expect(limits.advertised).toBe(4000);
  limits.follow({});
  expect([limits.inForce, limits.advertised]).toEqual([1000, 1000]);
  limits.follow({ ...ours, frameBytesMax: 5000 });
  expect([limits.inForce, limits.advertised]).toEqual([4000, 4000]);
  limits.lead();
  expect(limits.inForce).toBe(4000);
});

test("no request limit applies when no server has one", () => {
  const limits = new FrameLimits();
  limits.admit(2n, {});
  expect([limits.inForce, limits.advertised]).toEqual([Infinity, undefined]);
});
