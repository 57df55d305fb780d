/** The ports that a restore holds, so that no ZooKeeper server starts on the folders. */
import { expect, onTestFinished, test } from "vitest";
import { PortHold } from "../../src/cli/restore/hold-ports.ts";
import { parseServerConfig } from "../../src/config/parse-server-config.ts";
import { probePort } from "../../src/server/index.ts";
import { findFreePorts } from "../support/processes/ports.ts";

test("the client port is held, and the election port does not look like a server", async () => {
  const [client = 0, quorum, election = 0] = await findFreePorts(3);
  const text = [
    ...["dataDir=/data", "initLimit=5", "syncLimit=5", "standaloneEnabled=false"],
    `server.1=127.0.0.1:${quorum}:${election};127.0.0.1:${client}`,
  ].join("\n");
  const config = parseServerConfig(text, "zoo.cfg", (file) => (file.endsWith("myid") ? "1" : null));
  const hold = new PortHold();
  onTestFinished(() => hold.release());
  await hold.take(config);
  expect(await probePort("127.0.0.1", election)).toBe("refused");
  await expect(new PortHold().take(config)).rejects.toThrow(`Port ${client} of zoo.cfg is in use`);
});
