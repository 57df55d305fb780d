/** BookKeeper on Ensemble. */
import { join } from "node:path";
import { test } from "vitest";
import { findFreePorts } from "../../support/processes/ports.ts";
import { describeWithPeers } from "../support/real-peers.ts";
import { SYSTEMS } from "./installs.ts";
import { TEST_MS, putThrough, setStage } from "./support.ts";

const install = SYSTEMS.bookkeeper;

await describeWithPeers("BookKeeper", [install], () => {
  test(
    "ledgers are written and read through faults",
    async () => {
      const [jars, stage] = [await install(), await setStage("pulsar")];
      const uri = `zk+hierarchical://${stage.ensemble.connectString().replaceAll(",", ";")}/ledgers`;
      const job = stage.startWorker(jars, "BookKeeperWorker.java", [uri]);
      await job("format");
      for (const port of await findFreePorts(2)) {
        const file = stage.writeProperties(`bookie-${port}.conf`, {
          metadataServiceUri: uri,
          bookiePort: port,
          advertisedAddress: "127.0.0.1",
          listeningInterface: "lo",
          allowLoopback: true,
          journalDirectories: join(stage.folder, `journal-${port}`),
          ledgerDirectories: join(stage.folder, `ledgers-${port}`),
          diskUsageThreshold: 0.999,
          diskUsageWarnThreshold: 0.999,
        });
        await stage.startJava(
          `bookie-${port}`,
          jars,
          "org.apache.bookkeeper.server.Main",
          "-c",
          file,
        );
        await stage.whenThere(`/ledgers/available/127.0.0.1:${port}`);
      }
      await putThrough(stage, { job, kept: ["/ledgers/available"] });
    },
    TEST_MS,
  );
});
