/** No step of a report grows with the data. The work is counted in calls that each item needs. */
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { connect as connectSocket } from "node:net";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { FOUR_LETTER_WORDS } from "../../../src/config/index.ts";
import { CallerRights } from "../../../src/server/admin/caller-rights.ts";
import { COMMAND_ACCESS } from "../../../src/server/admin/command-access.ts";
import { AnswerSender } from "../../../src/server/steps/index.ts";
import { systemTimers } from "../../../src/system/index.ts";
import { NodeMemory } from "../../../src/tree/nodes/node-memory.ts";
import { Quotas } from "../../../src/tree/quotas.ts";
import { askAdmin } from "../../support/clients/admin-client.ts";
import { askFourLetterWord } from "../../support/clients/four-letter-word.ts";
import { findFreePorts } from "../../support/processes/ports.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { SUPER, startLocal } from "../support/local-server.ts";

const HOST = "127.0.0.1";
/** The number of watches, of ephemeral znodes, of quotas and of tenants. */
const SIZE = 600;
const names = Array.from({ length: SIZE }, (_, index) => `n${index}`);
const ITEM_CALLS: readonly (readonly [owner: object, method: string])[] = [
  [JSON, "stringify"],
  [String.prototype, "replaceAll"],
  [NodeMemory.prototype, "pathOf"],
  [Quotas.prototype, "limitsOf"],
  [CallerRights.prototype, "seesSession"],
];

function beforeEachCall(owner: object, method: string, note: () => void): void {
  const original = Reflect.get(owner, method) as (...args: unknown[]) => unknown;
  Reflect.set(owner, method, function (this: unknown, ...args: unknown[]) {
    note();
    return original.apply(this, args);
  });
  onTestFinished(() => void Reflect.set(owner, method, original));
}

/** The runner reads the clock after each step. */
function countCalls() {
  const calls = { total: 0, inStep: 0, inStepMax: 0 };
  beforeEachCall(systemTimers, "monotonicMs", () => (calls.inStep = 0));
  for (const [owner, method] of ITEM_CALLS) {
    beforeEachCall(owner, method, () => {
      calls.total += 1;
      calls.inStepMax = Math.max(calls.inStepMax, ++calls.inStep);
    });
  }
  return async (ask: () => Promise<unknown>) => {
    Object.assign(calls, { total: 0, inStep: 0, inStepMax: 0 });
    await ask();
    return { ...calls };
  };
}

async function startFull() {
  const file = join(temporaryFolder(), "tenants");
  const tenants = names.map((name) => `${name}.path=/teams/${name}\n${name}.password=${name}x\n`);
  writeFileSync(file, tenants.join(""));
  const [metricsPort = 0] = await findFreePorts(1);
  const local = await startLocal(`forceSync=no
4lw.commands.whitelist=*
ensemble.tenants.file=${file}
metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
metricsProvider.httpHost=${HOST}
metricsProvider.httpPort=${metricsPort}
`);
  const { root } = local;
  const add = (name: string) => [
    root.create(`/${name}`, "", { mode: "ephemeral" }),
    root.addWatch(`/${name}/absent`, () => undefined),
    root.create(`/zookeeper/quota/${name}`),
    root.create(`/zookeeper/quota/${name}/zookeeper_limits`, "count=5,bytes=-1"),
  ];
  await Promise.all(names.flatMap(add));
  await expect.poll(() => root.exists(`/teams/${names.at(-1)}`), { timeout: 30_000 }).toBeTruthy();
  return { ...local, metricsPort };
}

test("each command, word and scrape handles few items in a step", async () => {
  const { port, adminPort, metricsPort } = await startFull();
  const headers = { authorization: `digest ${SUPER}` };
  // A snapshot has steps of its own, and `stmk` waits for an argument.
  const commands = Object.keys(COMMAND_ACCESS).filter((name) => name !== "snapshot");
  const words = [...FOUR_LETTER_WORDS].filter((word) => word !== "stmk");
  const asks = new Map<string, () => Promise<unknown>>();
  for (const name of [...commands, "sessions?filter=absent", "sessions?others=true"]) {
    asks.set(name, () => askAdmin(adminPort, `/commands/${name}`, { headers }));
  }
  for (const word of [...words, "cons more", "srvr more", "srvr more tenants"]) {
    asks.set(`word ${word}`, () => askFourLetterWord(HOST, port, word));
  }
  asks.set("/metrics", () => askAdmin(metricsPort, "/metrics"));
  const count = countCalls();
  const grown: string[] = [];
  for (const [name, ask] of asks) {
    const { total, inStepMax } = await count(ask);
    expect.soft(inStepMax, name).toBeLessThan(SIZE / 2);
    if (total >= SIZE) grown.push(name);
  }
  const expected = ["dump", "member_state", "monitor", "watches", "watches_by_path", "/metrics"];
  const ofWords = ["word dump", "word mntr", "word wchp", "word srvr more tenants"];
  expect(grown).toEqual(
    expect.arrayContaining([...expected, ...ofWords, "sessions?filter=absent"]),
  );
});

test("many long reports at once all arrive whole", async () => {
  const { port, adminPort } = await startFull();
  const many = <Result>(ask: () => Promise<Result>) => Promise.all(Array.from({ length: 5 }, ask));
  const [answers, texts] = await Promise.all([
    many(() => askAdmin(adminPort, "/commands/monitor")),
    many(() => askFourLetterWord(HOST, port, "mntr")),
  ]);
  for (const { body, headers } of answers) {
    expect(headers["transfer-encoding"]).toBe("chunked");
    expect(JSON.parse(String(body))).toMatchObject({ command: "monitor", error: null });
  }
  for (const text of texts) expect(text).toContain(`n${SIZE - 1}"}\t`);
});

test("a word's caller counts as idle only after its answer", async () => {
  const { port } = await startLocal("4lw.commands.whitelist=*\nnio.sessionlessCnxnTimeout=1000");
  const open = () => connectSocket({ port, host: HOST, allowHalfOpen: true });
  const closed = Promise.withResolvers<undefined>();
  const send = vi.spyOn(AnswerSender.prototype, "send");
  onTestFinished(() => send.mockRestore());
  send.mockImplementationOnce(async function (this: AnswerSender, text, reader) {
    // A connection that comes later has expired before the answer begins.
    const silent = open().resume();
    await once(silent, "end");
    silent.destroy();
    await this.send(text, reader);
    reader.once("close", () => closed.resolve(undefined));
  });
  const caller = open();
  onTestFinished(() => void caller.destroy());
  let answer = "";
  caller.on("data", (chunk) => (answer += String(chunk))).write("mntr");
  await once(caller, "end");
  expect(answer).toContain("zk_znode_count");
  await closed.promise;
});

test.for([
  [17, 17],
  [18, 0],
])("of %i pipelined requests, %i are answered", async ([sent = 0, answered]) => {
  const { adminPort } = await startLocal();
  const request = "GET /commands/ruok HTTP/1.1\r\nHost: localhost\r\n";
  const socket = connectSocket(adminPort, HOST);
  let text = "";
  socket.on("data", (chunk) => (text += String(chunk)));
  socket.write(`${`${request}\r\n`.repeat(sent - 1)}${request}Connection: close\r\n\r\n`);
  await once(socket, "close");
  expect(text.split('"command" : "ruok"').length - 1).toBe(answered);
});
