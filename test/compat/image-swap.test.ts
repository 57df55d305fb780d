/**
 * What a change of a StatefulSet's image line does, on one machine: three ZooKeeper servers with
 * the folders and settings of an image become `ensemble container` one by one, and go back. Each
 * container gets only the volumes and the variables.
 */
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { Workload } from "../integration/support/workload.ts";
import { findViolations } from "../integration/support/write-history.ts";
import { expectSameTrees } from "../support/checks/mixed-use.ts";
import { dumpTree, superUser } from "../support/checks/tree-dump.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import type { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { ENTRY_POINT } from "../support/entry-point.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { connect } from "../support/strict-client.ts";
import { describeWithPeers } from "./support/real-peers.ts";

type Texts = Record<string, string>;

interface Shape {
  readonly name: string;
  readonly dataDir: string;
  readonly dataLogDir: string;
  /** The folders that the image writes its configuration to, and others on no volume. */
  readonly lost: readonly string[];
  readonly variablesOf: (group: TestEnsemble, id: number) => Texts;
}

/** The images' limits are too tight for a busy machine. */
const LIMITS = { ZOO_TICK_TIME: "1000", ZOO_INIT_LIMIT: "20", ZOO_SYNC_LIMIT: "10" };
const JVMFLAGS = Object.entries(superUser.config)
  .map(([key, value]) => `-Dzookeeper.${key}=${value}`)
  .join(" ");

const addressOf = (group: TestEnsemble, id: number): string => {
  const { quorum, election } = group.member(id).ports;
  return `127.0.0.1:${quorum}:${election}`;
};
const lineOf = (group: TestEnsemble, id: number): string =>
  `${addressOf(group, id)};127.0.0.1:${group.clientPort(id)}`;

const official: Shape = {
  name: "the official image",
  dataDir: "data",
  dataLogDir: "datalog",
  lost: ["conf"],
  variablesOf: (group, id) => ({
    ZOO_MY_ID: String(id),
    ZOO_SERVERS: group.ids.map((one) => `server.${one}=${lineOf(group, one)}`).join(" "),
    ZOO_ADMINSERVER_ENABLED: "false",
  }),
};

const SHAPES: readonly Shape[] = [
  official,
  { ...official, name: "the official image without a log volume", lost: ["conf", "datalog"] },
  {
    name: "Bitnami's chart",
    dataDir: "bitnami/zookeeper/data",
    dataLogDir: "bitnami/zookeeper/data",
    lost: ["opt"],
    variablesOf: (group, id) => ({
      ZOO_SERVER_ID: String(id),
      ZOO_DATA_LOG_DIR: "",
      ZOO_PORT_NUMBER: String(group.clientPort(id)),
      ZOO_SERVERS: group.ids.map((one) => `${addressOf(group, one)}::${one} `).join(""),
      ZOO_ENABLE_AUTH: "no",
      ZOO_HEAP_SIZE: "1024",
      ALLOW_ANONYMOUS_LOGIN: "yes",
      // The image gives all servers one client port, but here they share an address.
      ...Object.fromEntries(group.ids.map((one) => [`ZOO_CFG_server_${one}`, lineOf(group, one)])),
    }),
  },
];

async function layOut(shape: Shape) {
  const rootOf = (id: number): string => join(group.member(id).folder, "root");
  const group: TestEnsemble = await layOutSteady(
    3,
    {},
    {
      argsOf: () => [ENTRY_POINT, "container"],
      jvmFlags: [JVMFLAGS],
      envOf: (id) => ({
        ...LIMITS,
        ...shape.variablesOf(group, id),
        ZOO_4LW_COMMANDS_WHITELIST: "*",
        ENSEMBLE_ROOT: rootOf(id),
      }),
    },
  );
  onTestFinished(() => group.dispose());
  // ZooKeeper gets the files that its image would write.
  for (const { id, zooCfgPath } of group.members) {
    const dataDir = join(rootOf(id), shape.dataDir);
    mkdirSync(dataDir, { recursive: true });
    writeFileSync(join(dataDir, "myid"), `${id}\n`);
    const lines = [
      ...[`dataDir=${dataDir}`, `dataLogDir=${join(rootOf(id), shape.dataLogDir)}`],
      ...["tickTime=1000", "initLimit=20", "syncLimit=10", "4lw.commands.whitelist=*"],
      ...group.ids.map((one) => `server.${one}=${lineOf(group, one)}`),
    ];
    writeFileSync(zooCfgPath, `${lines.join("\n")}\n`);
  }
  return { group, rootOf };
}

await describeWithPeers("A change of the image", [installApacheZooKeeper], () => {
  test.each(SHAPES)("keeps sessions and writes with $name, forth and back", async (shape) => {
    const { group, rootOf } = await layOut(shape);
    await group.start("apache");
    const resident = await connect(group.connectString(), { sessionTimeoutMs: 20_000 });
    onTestFinished(() => resident.close());
    await resident.create("/resident", "", { mode: "ephemeral" });
    const { sessionId } = resident;
    const options = { perBatch: 1, sessionTimeoutMs: 20_000 };
    const load = await Workload.start(group.connectString(), "/load", options);

    for (const program of ["ensemble", "apache"] as const) {
      // A StatefulSet begins with its last pod, whoever leads.
      for (const id of group.ids.toReversed()) {
        await group.stop(id);
        for (const folder of program === "ensemble" ? shape.lost : []) {
          rmSync(join(rootOf(id), folder), { recursive: true, force: true });
        }
        await group.start(program, id);
        await group.whenServing();
        await load.progress(20);
      }
    }

    const history = await load.finish();
    const tree = await dumpTree(group.connectString(1));
    expect(findViolations(history, tree)).toEqual([]);
    expect(tree.get("/resident")?.stat.ephemeralOwner).toBe(sessionId);
    await expectSameTrees(group, group.ids);
    const hasLost = (id: number): boolean => group.logText(id, "ensemble").includes("log is lost");
    expect(group.ids.filter(hasLost)).toEqual(shape.lost.includes("datalog") ? group.ids : []);
  });
});
