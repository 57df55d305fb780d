/** Exactly-once writes after a rollback to Apache ZooKeeper. */
import { expect, onTestFinished, test } from "vitest";
import { connect } from "../../src/index.ts";
import { Cable } from "../integration/support/cable.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";

test("ZooKeeper takes over a keyed session and its log, and no write is repeated", async () => {
  // A single server needs this setting for a rollback that keeps its sessions.
  const settings = { maxSessionTimeout: 90_000, "ensemble.session.passwords": "zookeeper" };
  const ensemble = await layOutSteady(1, settings);
  onTestFinished(() => ensemble.dispose());
  await ensemble.start("ensemble");
  const cable = new Cable();
  const options = { transport: cable, sessionTimeoutMs: 90_000 };
  await using client = await connect(ensemble.connectString(), options);
  const { sessionId } = client;
  await client.create("/items");
  const lost = cable.loseReplyTo("/items/");
  const creating = client.create("/items/", "", { mode: "persistentSequential" });
  await lost;
  await ensemble.stop();
  await ensemble.start("apache");
  cable.plugIn();
  await expect(creating).rejects.toMatchObject({ code: "connectionLoss", outcomeUnknown: true });
  await client.setData("/items", "resumed");
  expect(client.sessionId).toBe(sessionId);
  await using fresh = await connect(ensemble.connectString(), options);
  expect(await fresh.exists("/items")).toMatchObject({ numChildren: 1, version: 1 });
});
