/** What a server knows of the memory of the voters. */
import { expect, test } from "vitest";
import { decodeLeaderInfo, encodeLeaderInfo } from "../../src/wire/index.ts";
import { MemoryLimits } from "../../src/zab/memory-limits.ts";

const voters = new Set([1n, 2n, 3n]);
const of = (sid: bigint, mib: number) => ({ memoryLimits: [{ sid, mib }] });

test("the smallest limit of a voter counts, until that voter reports another or none", () => {
  const limits = new MemoryLimits(1n, 1024);
  limits.admit(2n, of(2n, 256), voters);
  limits.admit(4n, of(4n, 64), voters);
  expect(limits.least(voters)).toEqual({ sid: 2n, mib: 256 });
  limits.admit(2n, of(2n, 512), voters);
  expect(limits.least(voters)).toEqual({ sid: 2n, mib: 512 });
  limits.admit(2n, {}, voters);
  expect(limits.least(voters)).toEqual({ sid: 1n, mib: 1024 });
  expect(limits.least(new Set([...voters, 4n]))).toEqual({ sid: 4n, mib: 64 });
});

test("a learner hears of an absent voter from its leader, and keeps its own limit", () => {
  const leader = new MemoryLimits(1n, 1024);
  leader.admit(2n, of(2n, 128), voters);
  leader.admit(3n, of(3n, 256), voters);
  const learner = new MemoryLimits(2n, 2048);
  learner.follow(
    1n,
    decodeLeaderInfo(encodeLeaderInfo({ memoryLimits: leader.advertised(voters) })),
  );
  expect(learner.least(voters)).toEqual({ sid: 3n, mib: 256 });
  expect(learner.advertised(voters)).toContainEqual({ sid: 2n, mib: 2048 });
});

test("a new leader believes a voter about a third, unless that one has spoken for itself", () => {
  const leader = new MemoryLimits(1n, 1024);
  leader.admit(900n, of(3n, 1), voters);
  expect(leader.least(voters)?.sid).toBe(1n);
  leader.admit(2n, of(3n, 256), voters);
  expect(leader.least(voters)?.sid).toBe(3n);
  leader.admit(3n, {}, voters);
  leader.admit(2n, of(3n, 256), voters);
  expect(leader.least(voters)?.sid).toBe(1n);
});

test("a limit of no memory is malformed", () => {
  expect(() => decodeLeaderInfo(encodeLeaderInfo(of(1n, 0)))).toThrow("memory limit 0 MiB");
});

test("after a resize, the leader's PINGs tell its followers, but not their own limit", () => {
  const leader = new MemoryLimits(1n, 256);
  const follower = new MemoryLimits(2n, 256);
  leader.admit(2n, of(2n, 256), voters);
  follower.follow(1n, { memoryLimits: leader.advertised(voters) });
  leader.update(2n, 256);
  expect(leader.resized(voters)).toBeUndefined();
  leader.update(1n, 2048);
  follower.update(2n, 1024);
  follower.receivePing({ memoryLimits: leader.resized(voters) });
  expect(follower.least(voters)).toEqual({ sid: 2n, mib: 1024 });
  leader.update(2n, 128);
  expect(leader.least(voters)).toEqual({ sid: 2n, mib: 128 });
});
