/**
 * What real clients do with the two codes that Ensemble sends by default, and ZooKeeper only with
 * extra settings. Each program sends a write and a multi that the memory guard rejects (-125), and
 * a read that is throttled (-127). It prints each outcome, and fails unless the next request works.
 */
import { once } from "node:events";
import { connect, createServer, type AddressInfo } from "node:net";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { ErrorCode } from "../../src/wire/index.ts";
import { fillMemory } from "../integration/support/fill-memory.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { installApacheZooKeeper, type ApacheLine } from "../support/installs/apache-zookeeper.ts";
import { runCommand } from "../support/processes/run-command.ts";
import { installJavaCompiler } from "./support/java-program.ts";
import { installKazoo } from "./support/kazoo.ts";
import { compileC, compileGo, otherClients, programPath } from "./support/other-clients.ts";
import type { Command } from "./support/other-clients.ts";
import { describeWithPeers } from "./support/real-peers.ts";

/** In a reply, the code follows the length, the xid and the zxid. */
const CODE_OFFSET = 16;
const CODES = ["-125", "-125", "-127"];
const KNOWN = ["QuotaExceededException", "QuotaExceededException", "ThrottledOpException"];
const thrice = (name: string): string[] => [name, name, name];
/** What the synchronous calls throw. Callbacks get the codes. */
const JAVA_EXCEPTIONS: readonly [ApacheLine, string[]][] = [
  ["3.4", thrice("NullPointerException")],
  ["3.5", thrice("IllegalArgumentException")],
  ["3.6", thrice("NullPointerException")],
  ["3.7", KNOWN],
  ["3.8", KNOWN],
  ["3.9", KNOWN],
];

let ensemble: TestEnsemble;

beforeAll(async () => {
  ensemble = await TestEnsemble.start(1, {
    "ensemble.memoryLimitInMb": 4,
    maxSessionTimeout: 30_000,
  });
  const client = await ensemble.client();
  await client.create("/small");
  // Smaller than the programs' values, so that these do not fit when this connection is gone.
  await fillMemory([client], "/small", { data: Buffer.alloc(50_000), window: 1 });
});

afterAll(() => ensemble.dispose());

/** Starts a proxy that turns `NoNode` into `ThrottledOp`, which spares filling 128 MiB of output. */
async function startProxy(): Promise<{ address: string; connections: number }> {
  const state = { address: "", connections: 0 };
  const proxy = createServer((client) => {
    state.connections++;
    const server = connect(ensemble.clientPort(1), "127.0.0.1");
    let rest = Buffer.alloc(0);
    server.on("data", (chunk: Buffer) => {
      rest = Buffer.concat([rest, chunk]);
      while (rest.length >= 4 && rest.length >= 4 + rest.readInt32BE()) {
        const frame = rest.subarray(0, 4 + rest.readInt32BE());
        rest = rest.subarray(frame.length);
        if (frame.readInt32BE(CODE_OFFSET) === ErrorCode.noNode) {
          frame.writeInt32BE(ErrorCode.throttledOp, CODE_OFFSET);
        }
        client.write(frame);
      }
    });
    client.on("error", () => server.destroy()).pipe(server);
    server.on("error", () => undefined).on("close", () => client.end());
  });
  onTestFinished(() => void proxy.close());
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  state.address = `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  return state;
}

async function describeSurvivor(
  name: string,
  outcomes: readonly string[],
  install: () => Promise<Command>,
): Promise<void> {
  let command: Command;
  await describeWithPeers(name, [async () => (command = await install())], () => {
    test("fails only the request, and keeps its connection", async () => {
      const proxy = await startProxy();
      const { stdout } = await runCommand(command.file, [...command.args, proxy.address]);
      expect(stdout.trim().split("\n")).toEqual(outcomes);
      expect(proxy.connections).toBe(1);
    });
  });
}

for (const [line, exceptions] of JAVA_EXCEPTIONS) {
  await describeSurvivor(`Java ${line}`, [...exceptions, ...CODES], async () => {
    await installJavaCompiler();
    const { classPath } = await installApacheZooKeeper(line);
    const flags = ["-Xmx256m", "-XX:TieredStopAtLevel=1", "-Densemble.log.level=OFF"];
    if (line === "3.4") flags.push(`-Djdk.net.hosts.file=${programPath("java/hosts")}`);
    return { file: "java", args: [...flags, "-cp", classPath, programPath("java/Codes.java")] };
  });
}

await describeSurvivor(
  "kazoo",
  ["QuotaExceededError", "QuotaExceededError", "ThrottledOpError"],
  async () => ({
    file: (await installKazoo()).python,
    args: ["-B", programPath("kazoo/codes.py")],
  }),
);

await describeSurvivor("the C client", CODES, () => compileC("codes"));

await describeSurvivor(
  "the Go client",
  CODES.map((code) => `unknown error: ${code}`),
  async () => ({ file: await compileGo("go/codes", "go-codes"), args: [] }),
);

const nodeClient = otherClients.find(({ name }) => name === "node-zookeeper-client")!;

await describeWithPeers(nodeClient.name, [nodeClient.install], () => {
  test.each([
    ["write", -125],
    ["multi", -125],
    ["read", -127],
  ])("ends its process with an uncaught error at a %s", async (request, code) => {
    const [, folder = ""] = (await nodeClient.install()).args;
    const args = [programPath("node/codes.ts"), folder, (await startProxy()).address, request];
    const result = await runCommand(process.execPath, args, { allowFailure: true });
    expect(result).toMatchObject({ exitCode: 1, stdout: "" });
    expect(result.stderr).toContain(`Error: Unknown code: ${code}`);
  });
});
