/** Tests of resolving the names of servers while the DNS answers, fails, or takes long. */
import type { LookupAddress } from "node:dns";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { KnownAddresses, type AddressRules } from "../../src/system/known-addresses.ts";

const before: LookupAddress = { address: "10.0.0.1", family: 4 };
const after: LookupAddress = { address: "10.0.0.2", family: 4 };
const ipv6: LookupAddress = { address: "fd00::1", family: 6 };

type Answer = LookupAddress[] | "away" | "gone" | "silent";

/** The current answer of the DNS. */
let answer: Answer;
let questions: number;

beforeEach(() => {
  questions = 0;
  vi.useFakeTimers();
});

afterEach(() => vi.useRealTimers());

function knownAddresses(rules?: AddressRules): (name?: string) => Promise<string[]> {
  const known = new KnownAddresses((_name, _options, callback) => {
    questions += 1;
    if (answer === "away") callback(new Error("getaddrinfo EAI_AGAIN"), "");
    else if (answer === "gone")
      callback(Object.assign(new Error("gone"), { code: "ENOTFOUND" }), "");
    else if (answer !== "silent") callback(null, answer);
  }, rules);
  return (name = "zk1.test") =>
    new Promise((resolve, reject) => {
      known.lookup(name, { all: true }, (error, found) => {
        if (error !== null) reject(error);
        else resolve((found as LookupAddress[]).map(({ address }) => address));
      });
    });
}

test("a name with IPv4 and IPv6 addresses resolves to the IPv4 address first", async () => {
  answer = [ipv6, before];
  expect(await knownAddresses()()).toEqual(["10.0.0.1", "fd00::1"]);
});

test("a lookup returns a changed address at once, and the last known one while the DNS fails", async () => {
  const find = knownAddresses();
  answer = [before];
  await find();
  answer = [after];
  expect(await find()).toEqual(["10.0.0.2"]);
  answer = "away";
  vi.advanceTimersByTime(3_600_000);
  expect(await find()).toEqual(["10.0.0.2"]);
  await expect(find("zk2.test")).rejects.toThrow("EAI_AGAIN");
});

test("lookups share one DNS query, and return the last known address after 500 ms of silence", async () => {
  const find = knownAddresses();
  answer = [before];
  await find();
  answer = "silent";
  const found = Promise.all([find(), find()]);
  await vi.advanceTimersByTimeAsync(500);
  expect(await found).toEqual([["10.0.0.1"], ["10.0.0.1"]]);
  expect(questions).toBe(2);
});

test("a name that no longer exists keeps its address for a member, but not for a client", async () => {
  const member = knownAddresses();
  const client = knownAddresses({ order: (found) => [...found], keepsMissing: false });
  answer = [before];
  await Promise.all([member(), client()]);
  answer = "away";
  expect(await client()).toEqual(["10.0.0.1"]);
  answer = "gone";
  expect(await member()).toEqual(["10.0.0.1"]);
  await expect(client()).rejects.toThrow("gone");
  answer = "away";
  await expect(client()).rejects.toThrow("EAI_AGAIN");
});
