/** `shed_connections`, `ensemble rebalance` and the advice of `status`, on three real servers. */
import { appendFile } from "node:fs/promises";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import type { Status } from "../../src/diagnose/status/status-result.ts";
import { registerAdminCommands } from "../../src/cli/admin/command.ts";
import { registerStatus } from "../../src/cli/status/command.ts";
import type { EnsembleClient } from "../../src/client/index.ts";
import { runCommands } from "../cli/support/run-commands.ts";
import { askAdmin, enableAdminServers } from "../support/clients/admin-client.ts";
import { CountingWriters } from "../support/clients/counting-writers.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import type { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { eventually } from "../support/eventually.ts";
import { connect } from "../support/strict-client.ts";
import { Edited, addressesOf } from "./support/edited.ts";

interface Result {
  readonly even: boolean;
  readonly reason: string | null;
  readonly servers: readonly { before: number; after: number; closed: number }[];
}

let group: TestEnsemble;

beforeAll(async () => {
  group = await layOutSteady(3, { maxClientCnxns: 0, maxSessionTimeout: 60_000 });
  await enableAdminServers(group);
  await appendFile(group.member(1).zooCfgPath, "ensemble.clientWorkers=1\n");
  await group.start("ensemble");
});

afterAll(() => group.dispose());

async function shed(body: string, headers: Record<string, string> = { authorization: "ip" }) {
  const asked = { method: "POST", headers, body: Buffer.from(body) };
  const answer = await askAdmin(group.member(1).ports.admin, "/commands/shed", asked);
  return { status: answer.statusCode, ...(JSON.parse(answer.body.toString()) as object) };
}

function run(...words: string[]) {
  const flags = ["-s", group.connectString(), "-t", "30000", "--json"];
  return runCommands([registerAdminCommands, registerStatus], [...words, ...flags]);
}

async function rebalance(): Promise<Result & { exitCode: number }> {
  const { lines, exitCode, error } = await run("rebalance");
  expect(error).toBeUndefined();
  return { ...(JSON.parse(lines.join("")) as Result), exitCode };
}

async function connectMany(count: number, servers: string): Promise<EnsembleClient[]> {
  const open = () => connect(servers, { sessionTimeoutMs: 40_000 });
  const clients = await Promise.all(Array.from({ length: count }, open));
  for (const client of clients) onTestFinished(() => client.close());
  return clients;
}

test("shed_connections closes the share that was asked, and loses no answer", async () => {
  const writers = await CountingWriters.start(group, [1], 12);
  expect(await shed('{"percentage": 0}')).toMatchObject({ status: 200, connections_shed: 0 });
  expect(await shed('{"percentage": 25}')).toEqual({
    status: 200,
    command: "shed_connections",
    error: null,
    connections_shed: 3,
    percentage_requested: 25,
  });
  await eventually("three have ended", () => writers.closedCount === 3);
  expect(await shed('{"percentage": 100}')).toMatchObject({ connections_shed: 9 });
  await writers.expectAllAnswered([2]);
});

test("shed_connections refuses bad input, and callers without a login", async () => {
  const values = ["101", "-1", "2.5", '"half"', "null", ""];
  for (const body of ["", "{}", "[]", ...values.map((value) => `{"percentage": ${value}}`)]) {
    const error: unknown = expect.stringContaining("a whole number from 0 to 100");
    expect(await shed(body), body).toMatchObject({ status: 400, error });
  }
  const odd = await shed('{"percentage": 1, "keep_local_sessions": 1}');
  expect(odd).toMatchObject({ status: 400, error: "keep_local_sessions: expected true or false" });
  expect(await shed('{"percentage": 100, "dry_run": true}')).toMatchObject({
    status: 400,
    error: "Unknown field 'dry_run': expected percentage or keep_local_sessions",
  });
  expect(await shed('{"percentage": 1}', {})).toMatchObject({ status: 401 });
  const got = await askAdmin(group.member(1).ports.admin, "/commands/shed_connections");
  expect(got.statusCode).toBe(405);
});

test("rebalance gives a restarted server its share, once all is well", async () => {
  await group.stop(3);
  const clients = await connectMany(30, group.connectString());
  const sessions = clients.map(({ sessionId }) => sessionId);
  expect((await run("rebalance")).error).toMatchObject({
    exitCode: 5,
    message: expect.stringContaining(
      "No client was moved, because the ensemble is serving, but only",
    ),
  });
  await group.start("ensemble", 3);
  await group.whenLed();
  const status = async () => {
    const { state, next } = JSON.parse((await run("status")).lines.join("")) as Status;
    // These warnings are right whenever the machine is busy.
    return { state, next: next.filter((step) => !/Ensemble(Disk|Writes)Slow/u.test(step)) };
  };
  const advice = / run 'ensemble rebalance -s 127\S+': almost no clients use server 3 /u;
  expect(await status()).toMatchObject({ state: "well", next: [expect.stringMatching(advice)] });
  const first = await rebalance();
  expect(first).toMatchObject({ even: true, reason: null, exitCode: 0 });
  for (const port of group.ids.map((id) => group.clientPort(id))) {
    const there = clients.filter(({ server }) => server?.endsWith(`:${port}`));
    expect(Math.abs(there.length - 10)).toBeLessThanOrEqual(2);
  }
  expect(clients.map(({ sessionId }) => sessionId)).toEqual(sessions);
  expect((await rebalance()).servers.map(({ closed }) => closed)).toEqual([0, 0, 0]);
  expect(await status()).toMatchObject({ next: [] });
});

test("rebalance gives up on clients that know only one server", async () => {
  await connectMany(15, group.connectString([2]));
  const result = await rebalance();
  expect(result).toMatchObject({ even: false, exitCode: 1 });
  expect(result.reason).toContain("check their connection strings");
  expect(result.servers[1]).toMatchObject({ before: 15, after: 15, closed: 20 });
});

test("the operator evens out the clients after a roll, on request", async () => {
  const spec = { replicas: 3, config: { tickTime: 2000 } };
  const edited = new Edited(spec);
  const clients = await connectMany(30, addressesOf(await edited.run.members()));
  const rolled = { ...spec, config: { ...spec.config, snapCount: 77_777 } };
  await edited.say(rolled, /(?:^OutOfDate: [^]*){3}^Member \d is follower$/mu);
  const usedCount = () => new Set(clients.flatMap(({ server }) => server ?? [])).size;
  expect(edited.run.output).not.toContain("ClientsMoved");
  await edited.say({ ...rolled, rebalanceClients: true }, /^ClientsMoved: /mu);
  await eventually("all members have clients", () => usedCount() === 3);
  expect(edited.run.output.match(/^OutOfDate: /gmu)).toHaveLength(3);
});
