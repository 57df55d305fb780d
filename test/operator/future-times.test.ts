/** What the operator does with times that a clock wrote while it was ahead. */
import { X509Certificate } from "node:crypto";
import { expect, test } from "vitest";
import { buildCondition, mergeConditions } from "../../src/operator/api/conditions.ts";
import { defaultSpec } from "../../src/operator/api/parse-ensemble.ts";
import { trackAges } from "../../src/operator/backup/timestamp-ages.ts";
import { issueLeaf, issueRoot } from "../../src/operator/certificates/issue.ts";
import { writeTlsSecret } from "../../src/operator/certificates/write-secrets.ts";
import { tlsEntries } from "../../src/operator/desired/tls.ts";
import { planCertificates } from "../../src/operator/plan/certificates.ts";

const DAY_MS = 86_400_000;

test("a future timestamp ages from its first use", () => {
  let nowMs = DAY_MS;
  const ageMsOf = trackAges({ wallMs: () => nowMs, monotonicMs: () => nowMs });
  expect([0, 365 * DAY_MS].map(ageMsOf)).toEqual([DAY_MS, 0]);
  nowMs += DAY_MS;
  expect([0, 365 * DAY_MS].map(ageMsOf)).toEqual([2 * DAY_MS, DAY_MS]);
});

test("a condition drops a future transition time", () => {
  const at = (now: string) => [
    buildCondition("Stalled", "SpecRefused", "", { generation: 1, now }),
  ];
  expect(mergeConditions(at("2028-01-01"), at("2027-01-01"))).toEqual(at("2027-01-01"));
});

test.each([
  ["is renewed", 1, "changeStores"],
  ["stays if the clock is even before its CA", -1, undefined],
])("a certificate that is not valid yet %s", (_, day, expected) => {
  const source = { isOwn: true, hasSameIssuer: true, trusted: [] };
  const lifetime = { startsMs: 365 * DAY_MS, endsMs: 455 * DAY_MS };
  const certificates = {
    nowMs: day * DAY_MS,
    authority: { startsMs: 0, endsMs: 3650 * DAY_MS },
    stores: [{ use: "quorum", isCurrent: true, trusted: [], source, ...lifetime }],
  };
  const step = planCertificates({ wanted: {}, observed: { members: [], certificates } });
  expect(step?.action.kind).toBe(expected);
});

test("a certificate reissued by a clock that is behind is valid by both clocks", async () => {
  const [behindMs, trueMs] = [10 * DAY_MS, 400 * DAY_MS];
  const root = issueRoot({ commonName: "CA", nowMs: DAY_MS, days: 3650 });
  const source = { ...root, trusted: root.chain, isOwn: true };
  const old = {
    ...source,
    ...issueLeaf({ commonName: "a", nowMs: trueMs, days: 90 }, ["a"], root),
  };
  const secrets = {
    objects: {},
    sources: { quorum: source },
    mounted: { quorum: old, client: old },
  };
  const owner = { ensemble: { metadata: { name: "a", namespace: "b" }, spec: defaultSpec() } };
  let written = "";
  const create = (_: unknown, { data }: { data: Record<string, string> }) => {
    written = data[tlsEntries("quorum").key] ?? "";
  };
  const context = { client: { create }, owner, secrets, nowMs: behindMs };
  await writeTlsSecret({ kind: "changeStores", use: "quorum", change: "renew" }, context);
  const { validFromDate, validToDate } = new X509Certificate(Buffer.from(written, "base64"));
  expect(validFromDate.getTime()).toBeLessThan(behindMs);
  expect(validToDate.getTime()).toBe(trueMs + 90 * DAY_MS);
});
