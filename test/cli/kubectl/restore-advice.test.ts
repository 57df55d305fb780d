/** What `status` and `restore` tell a user who recovers data. */
import { beforeEach, expect, test, vi } from "vitest";
import { formatStatus } from "../../../src/cli/kubectl/format-status.ts";
import { runRestore } from "../../../src/cli/kubectl/run-restore.ts";
import { buildCondition, readEnsemble } from "../../../src/operator/index.ts";
import * as ensembles from "../../../src/operator/inspect/find-ensemble.ts";
import * as operators from "../../../src/operator/inspect/operator-state.ts";
import { readStatus } from "../../../src/operator/inspect/read-status.ts";

beforeEach(() => {
  vi.spyOn(operators, "findOperator").mockResolvedValue({ isRunning: true } as never);
  return () => vi.restoreAllMocks();
});

const clock = { wallMs: () => 0, monotonicMs: () => 0 };
const metadata = { name: "zk", namespace: "shop" };

function targetOf(fields: object, methods: object): never {
  const object = { apiVersion: "ensemble.dev/v1", kind: "Ensemble", metadata, ...fields };
  const cluster = { namespace: "shop", flags: { context: "prod" }, ...methods };
  return { name: "zk", object, ensemble: readEnsemble(object, "test"), cluster } as never;
}

test.each([
  ["NotContinued", "OrphanedArchive=True on schedule zk: kubectl ensemble --context prod restore"],
  ["Restored", "all normal"],
])("status with OrphanedArchive %s prints: %s", async (reason, line) => {
  const conditions = [{ type: "OrphanedArchive", reason, message: "kubectl ensemble restore" }];
  const schedule = { metadata, spec: { ensemble: "zk" }, status: { conditions } };
  const list = ({ kind }: { kind: string }) =>
    Promise.resolve(kind === "EnsembleBackupSchedule" ? [schedule] : []);
  const ready = buildCondition("Ready", "AsWanted", "Fine", {
    generation: 1,
    now: "2026-12-18T14:00:00Z",
  });
  const target = targetOf({ status: { conditions: [ready] } }, { list });
  const status = await readStatus(target, {} as never, {} as never, clock);
  expect(formatStatus(status, (_, text) => text)).toContain(`Conditions: ${line}`);
});

test.each([
  ["Restricted", false],
  ["OpenToCluster", false],
  ["OpenExternally", true],
] as const)("status says who is admitted while that is %s", async (reason, isAdvised) => {
  const context = { generation: 1, now: "2026-12-18T14:00:00Z" };
  const conditions = [buildCondition("AccessRestricted", reason, "Clients from there", context)];
  const target = targetOf({ status: { conditions } }, { list: () => Promise.resolve([]) });
  const status = await readStatus(target, {} as never, {} as never, clock);
  const lines = formatStatus(status, (_, text) => text);
  expect(lines).toContain("Admits:     Clients from there");
  expect(lines.includes("Conditions: all normal")).toBe(!isAdvised);
});

/** Returns the output of a restore that the operator completes at once. */
async function restore(fields: object): Promise<string> {
  const object = { metadata, status: { phase: "AwaitsConsent" } };
  const get = () => Promise.resolve(object);
  const set = () => Promise.resolve((object.status.phase = "Complete"));
  vi.spyOn(ensembles, "findEnsemble").mockResolvedValue(
    targetOf(fields, { get, create: get, set }),
  );
  const written: string[] = [];
  const stream = { write: (text: string) => written.push(text), on: vi.fn() };
  const deps = { clock, env: {}, stdin: {}, stdout: stream, stderr: stream, onStopSignal: vi.fn() };
  await runRestore("zk", { backup: "monday", yes: true, timeout: "1m" }, deps as never);
  return written.join("");
}

test.each([
  [{}, "create it with spec.bootstrap.restore"],
  [{ restore: { store: "s" } }, "spec.supersedes with kubectl edit ensemblerestore/zk-bootstrap"],
])("a restore before the first data, with bootstrap %j, advises: %s", async (bootstrap, advice) => {
  await expect(restore({ spec: { bootstrap } })).rejects.toThrow(advice);
});

test.each([
  [1, "its only voter restarts"],
  [3, "The other members are joining"],
])("a restore of %i replicas announces: %s", async (replicas, words) => {
  expect(await restore({ spec: { replicas }, status: { ensembleUid: "uid-1" } })).toContain(words);
});
