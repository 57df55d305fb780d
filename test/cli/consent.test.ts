/** What counts as consent, and what `recover` does beside members in each state. */
import { once } from "node:events";
import { readFileSync, readdirSync, writeFileSync } from "node:fs";
import { createServer, type Socket } from "node:net";
import { join } from "node:path";
import { Readable } from "node:stream";
import { expect, onTestFinished, test } from "vitest";
import { registerRecover } from "../../src/cli/index.ts";
import { byName, confirm, consentOf, yesOrNo } from "../../src/cli/shared/confirm.ts";
import { formatVolumeRecord } from "../../src/wire/index.ts";
import { ServerHistory } from "../backup/support/server-history.ts";
import { findFreePorts } from "../support/processes/ports.ts";
import { commandDeps } from "./support/command-deps.ts";
import { runCommands } from "./support/run-commands.ts";

const input = (text: string, isTTY = true) => ({
  stdin: Object.assign(Readable.from([text]), { isTTY }),
});

const outcomeOf = (confirming: Promise<void>) =>
  confirming.then(
    () => "confirmed",
    (error: unknown) => (error as { code: string }).code,
  );

test.each([
  ["y\n", "confirmed", "refused"],
  [" Yes \n", "confirmed", "refused"],
  ["orders\n", "refused", "confirmed"],
  ["yesterday\n", "refused", "refused"],
  ["\ny\norders\n", "refused", "refused"],
  ["", "refused", "refused"],
])("at a terminal, %j is %s for a question, and %s for a name", async (text, ...expected) => {
  const requests = [yesOrNo("Risk", "Sure?"), byName("Risk", "Ensemble", "orders")];
  const outcomes = requests.map((request) =>
    outcomeOf(confirm(consentOf({}, commandDeps(input(text))), request)),
  );
  expect(await Promise.all(outcomes)).toEqual(expected);
});

test("without a terminal, only --yes is consent", async () => {
  const deps = commandDeps(input("y\n", false));
  const request = yesOrNo("Risk", "Sure?");
  await expect(confirm(consentOf({}, deps), request)).rejects.toMatchObject({
    code: "usage",
    message: expect.stringMatching(/^Risk\. .*add --yes$/u),
  });
  expect(await outcomeOf(confirm(consentOf({ yes: true }, deps), request))).toBe("confirmed");
});

test("an interrupt at the prompt is no consent", async () => {
  const stop = new AbortController();
  const stdin = Object.assign(new Readable({ read: () => undefined }), { isTTY: true });
  const consent = consentOf({}, commandDeps({ stdin }), stop.signal);
  const outcome = outcomeOf(confirm(consent, yesOrNo("Risk", "Sure?")));
  stop.abort();
  expect(await outcome).toBe("refused");
});

async function listen(port: number, serve: (socket: Socket) => void): Promise<void> {
  const server = createServer((socket) => serve(socket.on("error", () => undefined).resume()));
  await once(server.listen(port, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
}

/** Returns stopped server 1 of three. Server 2 runs, and answers `srvr` with each text in turn. */
async function besideMember(answers: string[], role = "participant") {
  const server = new ServerHistory().add(2);
  server.roll();
  const ports = await findFreePorts(9);
  const lines = [1, 2, 3].map((id) => {
    const [quorum, election, client] = ports.slice(3 * id - 3);
    const type = id === 2 ? role : "participant";
    return `server.${id}=127.0.0.1:${quorum}:${election}:${type};127.0.0.1:${client}\n`;
  });
  const file = join(server.folder, "zoo.cfg");
  const folders = `dataDir=${server.data}\ndataLogDir=${server.log}\n`;
  writeFileSync(file, `${folders}initLimit=5\nsyncLimit=2\n${lines.join("")}`);
  writeFileSync(join(server.data, "myid"), "1\n");
  const volume = { ensembleId: "ours", isIdSettled: true, isIncomplete: false };
  writeFileSync(join(server.data, "version-2", "volume.json"), formatVolumeRecord(volume));
  await listen(ports[4]!, (socket) => socket.end());
  await listen(ports[5]!, (socket) => socket.end(answers.shift() ?? ""));
  const state = () => [readFileSync(file, "utf8"), ...readdirSync(join(server.data, "version-2"))];
  const before = state().join();
  return {
    file,
    ports,
    recover: (flags: string[], deps = {}) =>
      runCommands([registerRecover], ["recover", file, ...flags], deps),
    hasChanged: () => state().join() !== before,
  };
}

test.each([
  ["leader", "participant"],
  ["follower", "participant"],
  ["standalone", "participant"],
  ["observer", "observer"],
  ["leader", "observer"],
])("recover refuses beside a serving %s, listed as %s, despite consent", async (mode, role) => {
  const { recover, hasChanged } = await besideMember(
    Array<string>(2).fill(`Mode: ${mode}\n`),
    role,
  );
  const refusal = { exitCode: 1, message: expect.stringMatching(/in service: 2\. .* rejoin /u) };
  expect((await recover(["--accept-data-loss"], input("y\n"))).error).toMatchObject(refusal);
  const { lines, error } = await recover([]);
  expect(lines).toContain("lastZxid: 0x100000003");
  expect(error).toMatchObject(refusal);
  expect(hasChanged()).toBe(false);
});

const NOT_SERVING = "This ZooKeeper instance is not currently serving requests\n";
const FOREIGN = "Mode: leader\nEnsemble id: theirs\n";

test.each([
  `${NOT_SERVING}Volume: empty\n`,
  `${NOT_SERVING}Volume: short\nEnsemble id: ours\n`,
  FOREIGN,
])("recover needs no more consent beside a member that says %j", async (answer) => {
  const { recover, hasChanged } = await besideMember([answer]);
  expect(await recover(["--accept-data-loss"])).toMatchObject({ error: undefined, remarks: [] });
  expect(hasChanged()).toBe(true);
});

test.each([
  ["answers only the second time", ["", "Mode: leader\n"], "members are in service: 2"],
  ["has the same identity", ["Mode: leader\nEnsemble id: ours\n"], "are in service: 2"],
  ["elects", [`${NOT_SERVING}Volume: complete\n`], "may elect a leader: 2"],
  ["elects, and reports no disk", [NOT_SERVING], "may elect a leader: 2"],
  ["is read-only", ["Mode: read-only\n"], "may elect a leader: 2"],
])("recover refuses beside a member that %s", async (_, answers, reason) => {
  const { recover, hasChanged } = await besideMember(answers);
  expect((await recover(["--accept-data-loss"], input("y\n"))).error).toMatchObject({
    exitCode: 1,
    message: expect.stringContaining(reason),
  });
  expect(hasChanged()).toBe(false);
});

test("recover names a port that does not answer, and a way out that keeps the data", async () => {
  const { file, ports, recover, hasChanged } = await besideMember([]);
  const { message } = (await recover(["--accept-data-loss"])).error as { message: string };
  expect(message).toContain(`listens at 127.0.0.1:${ports[4]} (server.2), stop it, or give`);
  expect(message).not.toContain("rejoin");
  expect(hasChanged()).toBe(false);

  const [quorum, election, client] = await findFreePorts(3);
  const line = `server.2=127.0.0.1:${quorum}:${election};127.0.0.1:${client}`;
  writeFileSync(file, readFileSync(file, "utf8").replace(/^server\.2=.*/mu, line));
  expect((await recover(["--accept-data-loss"])).error).toBeUndefined();
});

test("another ensemble at a guessed client port does not prove that a member is down", async () => {
  const { file, ports, recover } = await besideMember([FOREIGN, FOREIGN]);
  const lines = readFileSync(file, "utf8").replaceAll(/;.*/gu, "");
  writeFileSync(file, `${lines}clientPort=${ports[5]}\n`);
  expect((await recover(["--accept-data-loss"])).error).toMatchObject({
    message: expect.stringContaining("election ports are open: 2"),
  });
});
