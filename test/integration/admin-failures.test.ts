/** Admin commands and self-monitoring with a slow disk, no free descriptor, or no quorum. */
import { once } from "node:events";
import { connect } from "node:net";
import { setTimeout as delay } from "node:timers/promises";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { AdminCommands, ServerFacts } from "../../src/server/admin/index.ts";
import { watchGarbage } from "../../src/server/memory/index.ts";
import { Replica } from "../../src/server/replica/replica.ts";
import { systemTimers } from "../../src/system/timers.ts";
import { ErrorCode, OpCode, formatHex } from "../../src/wire/index.ts";
import { askFourLetterWord } from "../support/clients/four-letter-word.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { eventually } from "../support/eventually.ts";
import { startInProcess } from "./support/in-process-server.ts";
import { RawClient, body } from "./support/raw-client.ts";

afterEach(() => {
  vi.restoreAllMocks();
  vi.useRealTimers();
});

async function statusOf(port: number, command: string, method = "GET"): Promise<number> {
  const options = { method, headers: { authorization: "ip" } };
  const response = await fetch(`http://127.0.0.1:${port}/commands/${command}`, options);
  await response.arrayBuffer();
  return response.status;
}

async function start(settings = "") {
  const { server } = await startInProcess(
    `admin.enableServer=true\nadmin.serverPort=0\n4lw.commands.whitelist=*\n${settings}`,
  );
  const ask = (word: string) => askFourLetterWord("127.0.0.1", server.clientPort, word);
  await eventually("the server serves", async () => (await ask("isro")) === "rw");
  return { port: server.adminPort ?? 0, ask };
}

/** On Linux, both functions open a file in /proc. */
function failMemoryUsage() {
  const fail = vi.fn((): never => {
    throw Object.assign(new Error("uv_resident_set_memory"), { code: "EMFILE" });
  });
  Object.assign(vi.spyOn(process, "memoryUsage").mockImplementation(fail), { rss: fail });
  return fail;
}

test("the idle timeout applies to a silent caller, not to a slow snapshot", async () => {
  const { port } = await start("admin.idleTimeout=500");
  vi.spyOn(Replica.prototype, "takeSnapshot").mockImplementationOnce(async function (
    this: Replica,
  ) {
    await delay(1200);
    return this.takeSnapshot();
  });
  expect(await statusOf(port, "snapshot")).toBe(200);
  const silent = connect(port, "127.0.0.1").resume();
  silent.write("POST /commands/shed HTTP/1.1\r\nHost: localhost\r\n");
  silent.write("Authorization: ip\r\nContent-Length: 9\r\n\r\n{");
  await once(silent, "close");
  expect(silent.bytesRead).toBe(0);
});

test("a command is refused if the server stops serving during authentication", async () => {
  const { port } = await start();
  vi.spyOn(AdminCommands.prototype, "run").mockImplementationOnce(function (
    this: AdminCommands,
    request,
  ) {
    const answer = this.run(request);
    vi.spyOn(ServerFacts.prototype, "mode", "get").mockReturnValue(null);
    return answer;
  });
  expect(await statusOf(port, "snapshot")).toBe(503);
});

test("health checks and envi need no free descriptor", async () => {
  const { ask } = await start();
  const fail = failMemoryUsage();
  await eventually("the memory is measured", async () => {
    await ask("srvr more");
    return fail.mock.calls.length > 0;
  });
  expect(await ask("srvr more")).toContain("Alerts:");
  expect(await ask("envi")).toContain("os.memory.free=");
});

test("the garbage watch needs no free descriptor", () => {
  vi.useFakeTimers();
  const fail = failMemoryUsage();
  const stop = watchGarbage({ limitMiB: 512 }, systemTimers);
  const kept: Buffer[] = [];
  while (kept.push(Buffer.alloc(32 * 1024 * 1024)) < 5) vi.advanceTimersToNextTimer();
  stop();
  expect(fail).toHaveBeenCalled();
});

test("a four-letter word that fails closes only its connection", async () => {
  const { ask } = await start();
  vi.spyOn(ServerFacts.prototype, "metrics", "get").mockImplementation(() => {
    throw new Error("EMFILE");
  });
  expect(await ask("mntr")).toBe("");
  expect(await ask("ruok")).toBe("imok");
});

test("end_session and snapshot commit nothing on a leader that loses its quorum", async () => {
  const ensemble = await TestEnsemble.start(3, {
    "readonlymode.enabled": "true",
    "admin.enableServer": "true",
    "admin.serverPort": "0",
  });
  onTestFinished(() => ensemble.dispose());
  const [leader, followers] = [await ensemble.whenLed(), await ensemble.followers()];
  const ask = (word: string) => askFourLetterWord("127.0.0.1", ensemble.clientPort(leader), word);
  const port = Number(/Admin port: (\d+)/u.exec(await ask("srvr more"))?.[1]);
  const { client, session } = await RawClient.open(ensemble.clientPort(leader));
  await ensemble.pause(followers);
  const lost = client.call(1, OpCode.create, body.create("/lost")).catch(() => null);
  const ending = statusOf(port, `end_session?target=${formatHex(session.sessionId)}`, "POST");
  await eventually("the close is proposed", () =>
    ensemble.logText(leader).includes("Ending session"),
  );
  await ensemble.kill(followers);
  expect(await lost).toBeNull();
  expect(await ending).toBe(503);

  const exists = async (): Promise<number> => {
    const reader = await RawClient.open(ensemble.clientPort(leader), { readOnly: true });
    return (await reader.client.call(1, OpCode.exists, body.read("/lost", false))).err;
  };
  await eventually("the server is read-only", async () => (await ask("isro")) === "ro");
  expect(await exists()).toBe(ErrorCode.ok);
  await eventually("a snapshot is written", async () => (await statusOf(port, "snapshot")) === 200);
  await ensemble.kill([leader]);
  for (const id of followers) await ensemble.startServer(id);
  await ensemble.whenLed(followers);
  await ensemble.startServer(leader);
  await ensemble.whenServing();
  await eventually("the server has rejoined", async () => (await ask("isro")) === "rw");
  expect(await exists()).toBe(ErrorCode.noNode);
});
