/**
 * Another program uses a server's quorum port: the server serves, but leads only once it has it.
 */
import { appendFile } from "node:fs/promises";
import { createServer, type Server } from "node:net";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { FAILOVER } from "../support/ensemble/timing.ts";
import { findFreePorts } from "../support/processes/ports.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { startInProcess } from "./support/in-process-server.ts";

/** Listens on a port as another program would; rejects if the port is in use. */
async function take(port: number): Promise<Server> {
  const server = createServer();
  await new Promise<void>((resolve, reject) => {
    server.once("error", reject).listen(port, "127.0.0.1", () => resolve());
  });
  return server;
}

test("an election port that fails during the start is an error, not an unhandled rejection", async () => {
  const [port = 0] = await findFreePorts(1);
  const other = await take(port);
  onTestFinished(() => void other.close());
  // The lookup of the name keeps the start going after the failure.
  const lines = `server.1=127.0.0.1:0:${port}\nelectionPortBindRetry=1\nclientPortAddress=localhost`;
  const { server } = await startInProcess(lines);
  await expect(server.done).rejects.toThrow("Cannot listen for election connections");
});

describe("A quorum port", () => {
  let ensemble: TestEnsemble;

  beforeAll(async () => {
    ensemble = await TestEnsemble.start(3, FAILOVER);
  });

  afterAll(() => ensemble.dispose());

  test("is also kept open by followers", async () => {
    for (const id of await ensemble.followers()) {
      await expect(take(ensemble.member(id).ports.quorum)).rejects.toThrow("EADDRINUSE");
    }
  });

  test("that another program uses keeps its server from leading until the port is free", async () => {
    const [adminPort = 0] = await findFreePorts(1);
    const causes = async (): Promise<string[]> => {
      const answer = await fetch(`http://127.0.0.1:${adminPort}/readyz`);
      const { causes = [] } = (await answer.json()) as { causes?: { code: string }[] };
      return causes.map(({ code }) => code);
    };
    const { zooCfgPath, ports } = ensemble.member(3);
    await ensemble.kill(3);
    const other = await take(ports.quorum);
    await appendFile(zooCfgPath, `\nadmin.enableServer=true\nadmin.serverPort=${adminPort}\n`);
    await ensemble.startServer(3);
    await ensemble.whenServing();
    expect(await causes()).toEqual(["port-taken"]);

    const leader = await ensemble.whenLed();
    const follower = leader === 1 ? 2 : 1;
    await ensemble.kill(leader);
    expect(await ensemble.whenLed([follower, 3], 5000)).toBe(follower);

    other.close();
    await expect.poll(causes).toEqual([]);
    await ensemble.startServer(leader);
    await ensemble.whenServing();
    await ensemble.kill(follower);
    expect(await ensemble.whenLed([leader, 3], 5000)).toBe(3);
  });
});
