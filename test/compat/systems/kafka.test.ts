/** Kafka 3.9 on Ensemble, and its migration to KRaft. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { DEADLINE_MS } from "../../support/deadline.ts";
import { eventually } from "../../support/eventually.ts";
import { findFreePorts } from "../../support/processes/ports.ts";
import { describeWithPeers } from "../support/real-peers.ts";
import { putThrough } from "./faults.ts";
import { SYSTEMS } from "./installs.ts";
import { TEST_MS, setStage, startKafka } from "./support.ts";

const install = SYSTEMS.kafka;

await describeWithPeers("Kafka", [install], () => {
  test(
    "it works through faults, and migrates through a rolling restart",
    async () => {
      const [jars, stage] = [await install(), await setStage("kafka")];
      const { ensemble, client, folder, writeProperties } = stage;
      const [port, controllerPort] = await findFreePorts(2);
      const start = startKafka.bind(null, stage);
      const zookeeper = { "zookeeper.connect": `${ensemble.connectString()}/kafka` };
      const own = {
        "broker.id": 1,
        listeners: `PLAINTEXT://127.0.0.1:${port}`,
        "log.cleaner.enable": false,
      };
      let broker = await start("broker", { ...own, ...zookeeper });
      await stage.whenThere("/kafka/controller");
      const job = stage.startWorker(jars, "KafkaWorker.java", [`127.0.0.1:${port}`]);
      await putThrough(stage, { job, kept: ["/kafka/controller", "/kafka/brokers/ids"] });

      const quorum = {
        "controller.quorum.voters": `3000@127.0.0.1:${controllerPort}`,
        "controller.listener.names": "CONTROLLER",
        "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
        "inter.broker.listener.name": "PLAINTEXT",
      };
      const migration = { ...quorum, ...zookeeper, "zookeeper.metadata.migration.enable": true };
      const role = {
        "process.roles": "controller",
        "node.id": 3000,
        listeners: `CONTROLLER://127.0.0.1:${controllerPort}`,
      };
      const { value: cluster } = await client.getJson<{ id: string }>("/kafka/cluster/id");
      const file = writeProperties("format.properties", {
        ...role,
        ...migration,
        "log.dirs": join(folder, "controller"),
      });
      const format = [
        "kafka.tools.StorageTool",
        "format",
        `--cluster-id=${cluster.id}`,
        "-c",
        file,
      ];
      expect(await (await stage.startJava("format", jars, ...format)).exited).toBe("exit code 0");
      const controller = await start("controller", { ...role, ...migration });
      await broker.stop();
      broker = await start("broker", {
        ...own,
        ...migration,
        "inter.broker.protocol.version": "3.9",
      });
      const isDual = () => /to DUAL_WRITE/u.test(readFileSync(controller.logPath, "utf8"));
      await eventually("the controller writes to both", isDual, DEADLINE_MS, 500);
      // The page explains why Kafka does not survive a killed leader now.
      await putThrough(stage, { job, kept: ["/kafka/brokers/ids"], killsLeader: false });
      await stage.whenThere(`/kafka/brokers/topics/${await job()}`);
      expect(readFileSync(controller.logPath, "utf8")).not.toContain("Migration ZNode failed");

      await broker.stop();
      await controller.stop();
      await client.close();
      await ensemble.stop();
      await start("controller", { ...role, ...quorum });
      await start("broker", { ...own, ...quorum, "process.roles": "broker" });
      await job();
    },
    TEST_MS,
  );
});
