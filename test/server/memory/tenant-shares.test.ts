/**
 * A neighbour that fills the memory in any way leaves a tenant its share.
 * @module-tag slow
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { parseSrvr } from "../../../src/admin/parse-words.ts";
import { parseTenancy, rulesOfFile } from "../../../src/config/index.ts";
import { adviseOnCapacity } from "../../../src/diagnose/status/data-capacity.ts";
import { connect, type EnsembleClient } from "../../../src/index.ts";
import { divideMemory } from "../../../src/server/memory/tenant-shares.ts";
import { askFourLetterWord } from "../../support/clients/four-letter-word.ts";
import { DEADLINE_MS } from "../../support/deadline.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { startLocal } from "../support/local-server.ts";

const MB = 1_000_000;
const linesOf = (name: string, quota = "") =>
  `${name}.path=/${name}\n${name}.password=secret\n${quota.replaceAll(/^(?=.)/gmu, `${name}.`)}\n`;

describe("the division of 64 MB", () => {
  const divide = (...quotas: string[]) => {
    const text = quotas.map((quota, at) => linesOf(`t${at}`, quota)).join("");
    return divideMemory(rulesOfFile(parseTenancy(text, "")), 64 * MB).map(({ bytes }) => bytes);
  };

  test.each([
    ["quotas with their overhead", [`bytes=${10 * MB}\nznodes=1000`, ""], [10_152_000, 4 * MB]],
    [
      "bytes that fit, in full",
      [`bytes=${60 * MB}\nznodes=9`, `bytes=${4 * MB}`],
      [60 * MB, 4 * MB],
    ],
    [
      "a quarter less than all for more",
      [`bytes=${96 * MB}`, `bytes=${32 * MB}`],
      [34 * MB, 14 * MB],
    ],
    ["the least share beside a generous quota", [`bytes=${1000 * MB}`, ""], [44 * MB, 4 * MB]],
    ["the least share beside a large quota", [`bytes=${50 * MB}`, ""], [50 * MB, 4 * MB]],
    ["overhead only as far as it fits", [`bytes=${8 * MB}\nznodes=${MB}`], [48 * MB]],
  ])("reserves %s", (_, quotas, shares) => {
    expect(divide(...quotas)).toEqual(shares);
  });
});

/** 128 MiB of memory allow 32 MiB of data. */
async function start(bankBytes = 20 * MB) {
  const file = join(temporaryFolder(), "tenants");
  writeFileSync(file, linesOf("shop", `bytes=${4 * MB}`) + linesOf("bank", `bytes=${bankBytes}`));
  const settings = `ensemble.tenants.file=${file}\nensemble.memoryLimitInMb=128\nforceSync=no`;
  const { port, root } = await startLocal(settings);
  await expect.poll(() => root.exists("/bank"), { timeout: DEADLINE_MS }).not.toBeNull();
  const open = async (name: string | null): Promise<EnsembleClient> => {
    const auth = name === null ? [] : [{ scheme: "digest", auth: `${name}:secret` }];
    const client = await connect(`127.0.0.1:${port}`, { auth, followMembers: false });
    onTestFinished(() => client.close());
    return client;
  };
  return Object.assign(open, { port });
}

/** Returns how many requests succeeded before the memory was full. */
async function fill(request: (index: number) => Promise<unknown>): Promise<number> {
  for (let done = 0; done < 500_000; done += 500) {
    const batch = await Promise.allSettled(
      Array.from({ length: 500 }, (_, at) => request(done + at)),
    );
    const refused = batch.filter((one) => one.status === "rejected");
    for (const { reason } of refused) expect(reason).toMatchObject({ code: "quotaExceeded" });
    if (refused.length > 0) return done + 500 - refused.length;
  }
  throw new Error("Nothing was refused");
}

const LONG = "x".repeat(4000);
const watch = (client: EnsembleClient, path: string) =>
  client.exists(path, { watch: () => undefined });

test.each([
  ["a tenant's watches", "bank", (client, at) => watch(client, `/bank/${LONG}${at}`)],
  ["a stranger's watches", null, (client, at) => watch(client, `/${LONG}${at}`)],
  ["a stranger's data", null, (client, at) => client.create(`/n${at}`, LONG)],
  [
    "a tenant's ephemeral znodes",
    "bank",
    (client, at) => client.create(`/bank/${at}`, "x".repeat(1000), { mode: "ephemeral" }),
  ],
] as [string, string | null, (client: EnsembleClient, at: number) => Promise<unknown>][])(
  "after %s, a tenant can still connect, watch and use its quota",
  async (_, name, request) => {
    const open = await start();
    const noisy = await open(name);
    expect(await fill((at) => request(noisy, at))).toBeGreaterThan(1000);
    const shop = await open("shop");
    for (let at = 0; at < 100; at++) await watch(shop, `/shop/${at}`);
    await shop.create("/shop/lock", "", { mode: "ephemeral" });
    for (let at = 0; at < 39; at++) await shop.create(`/shop/n${at}`, Buffer.alloc(100_000));
  },
);

test("a tenant exceeds its share while there is room, up to its quota", async () => {
  const shop = await (await start())("shop");
  // With its overhead, each znode takes about twice what the quota counts.
  const count = await fill((at) => shop.create(`/shop/${100_000 + at}`, "x".repeat(148)));
  expect(count).toBe(Math.floor((4 * MB - "/shop".length) / 160));
});

test("tenants get their roots although their quotas take all memory", async () => {
  const open = await start(32 * 2 ** 20 - 4 * MB);
  for (const name of ["shop", "bank"]) await (await open(name)).create(`/${name}/a`, LONG);
});

test("what a tenant frees stays its own, also while the deletion is in flight", async () => {
  const open = await start();
  const [shop, stranger] = [await open("shop"), await open(null)];
  const paths = Array.from({ length: 39 }, (_, at) => `/shop/n${at}`);
  const value = Buffer.alloc(100_000);
  for (const path of paths) await shop.create(path, value);
  await fill((at) => stranger.create(`/n${at}`, LONG));
  const outcomes = await Promise.allSettled([
    shop.multi(paths.map((path) => ({ type: "delete", path }))),
    ...paths.map((_, at) => stranger.create(`/large${at}`, value)),
  ]);
  expect(outcomes.map(({ status }) => status).lastIndexOf("fulfilled")).toBe(0);
  for (const path of paths) await shop.create(path, value);
});

test("a tenant can take at once what its own deletion frees", async () => {
  const open = await start();
  const [shop, stranger] = [await open("shop"), await open(null)];
  const value = Buffer.alloc(100_000);
  for (let at = 0; at < 39; at++) await shop.create(`/shop/n${at}`, value);
  await fill((at) => stranger.create(`/n${at}`, LONG));
  await Promise.all([shop.delete("/shop/n0"), shop.create("/shop/n0", value)]);
  expect(await shop.exists("/shop/n0")).toMatchObject({ dataLength: 100_000 });
});

test("the status reports writes that are refused beside unused shares", async () => {
  const open = await start();
  const advice = async () => {
    const report = parseSrvr(await askFourLetterWord("127.0.0.1", open.port, "srvr more"));
    return adviseOnCapacity(report!.dataRoom).join();
  };
  expect(await advice()).toBe("");
  const stranger = await open(null);
  await fill((at) => stranger.create(`/n${at}`, LONG));
  expect(await advice()).toMatch(/lower tenants' quotas.* reserved for tenants/u);
});
