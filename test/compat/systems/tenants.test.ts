/** Kafka, ClickHouse and Solr as three tenants of one ensemble. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import type { TenantReport } from "../../../src/admin/index.ts";
import { connect, digestAcl, type EnsembleClient } from "../../../src/index.ts";
import { askAdmin, askAdminJson } from "../../support/clients/admin-client.ts";
import { findFreePorts } from "../../support/processes/ports.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { installReplicas, layOutReplicas } from "../clickhouse/replicas.ts";
import { describeWithPeers } from "../support/real-peers.ts";
import { during, putThrough } from "./faults.ts";
import { SYSTEMS } from "./installs.ts";
import { TEST_MS, asFlags, setStage, startKafka, type Stage } from "./support.ts";

const NAMES = ["kafka", "clickhouse", "solr"];
const passwordOf = (name: string, generation: number): string => `${name}-secret-${generation}`;

interface System {
  /** Writes, and checks all earlier writes. */
  readonly job: () => Promise<unknown>;
  readonly restart: (generation: number) => Promise<unknown>;
}

async function runKafka(stage: Stage): Promise<System> {
  const [jars, [port]] = [await SYSTEMS.kafka(), await findFreePorts(1)];
  const start = (generation: number) => {
    const jaas = join(stage.folder, "kafka-jaas.conf");
    const module = "org.apache.zookeeper.server.auth.DigestLoginModule";
    const login = `username="kafka" password="${passwordOf("kafka", generation)}"`;
    writeFileSync(jaas, `Client { ${module} required ${login}; };`);
    const settings = {
      "broker.id": 1,
      listeners: `PLAINTEXT://127.0.0.1:${port}`,
      "log.cleaner.enable": false,
      "zookeeper.connect": `${stage.ensemble.connectString()}/kafka`,
      "zookeeper.set.acl": true,
    };
    const flags = asFlags({ "java.security.auth.login.config": jaas });
    return startKafka(stage, "broker", settings, flags);
  };
  let broker = await start(1);
  await stage.whenThere("/kafka/controller");
  return {
    job: stage.startWorker(jars, "KafkaWorker.java", [`127.0.0.1:${port}`]),
    restart: async (generation) => {
      await broker.stop();
      broker = await start(generation);
      await stage.whenThere("/kafka/controller");
    },
  };
}

async function runClickHouse({ ensemble, folder, showOnFailure }: Stage): Promise<System> {
  const [server] = await layOutReplicas(folder);
  onTestFinished(() => server.kill());
  const ports = ensemble.ids.map((id) => ensemble.clientPort(id));
  const start = (generation: number) => {
    const identity = `clickhouse:${passwordOf("clickhouse", generation)}`;
    return server.start(ports, {}, `<root>/clickhouse</root><identity>${identity}</identity>`);
  };
  await start(1);
  showOnFailure(server.logPath);
  await server.query("create table t (a UInt32) engine=ReplicatedMergeTree('/t', 'r') order by a");
  let count = 0;
  return {
    job: async () => {
      await server.query(`insert into t values (${++count})`);
      const sums = await server.query("select count(), sum(a) from t");
      expect(sums).toBe(`${count}\t${(count * (count + 1)) / 2}`);
    },
    restart: async (generation) => {
      await server.stop();
      await start(generation);
    },
  };
}

async function runSolr({ ensemble, startWorker }: Stage): Promise<System> {
  const flags = asFlags({
    zkHost: `${ensemble.connectString()}/solr`,
    host: "127.0.0.1",
    zkACLProvider: "org.apache.solr.common.cloud.DigestZkACLProvider",
    zkCredentialsProvider: "org.apache.solr.common.cloud.DigestZkCredentialsProvider",
    zkCredentialsInjector: "org.apache.solr.common.cloud.VMParamsZkCredentialsInjector",
    zkDigestUsername: "solr",
    zkDigestPassword: passwordOf("solr", 1),
  });
  const job = startWorker(await SYSTEMS.solr(), "SolrWorker.java", [], flags);
  return { job, restart: (generation) => job(`password ${passwordOf("solr", generation)}`) };
}

async function logIn({ ensemble }: Stage, ...logins: string[]) {
  const auth = logins.map((login) => ({ scheme: "digest", auth: login }));
  const client = await connect(ensemble.connectString(), { auth, sessionTimeoutMs: 40_000 });
  onTestFinished(() => client.close());
  return client;
}

async function pathsAt(client: EnsembleClient, path: string): Promise<string[]> {
  const names = [...(await client.getChildrenWithData(path)).keys()];
  const below = await Promise.all(names.map((name) => pathsAt(client, `${path}/${name}`)));
  return [path, ...below.flat()];
}

/** Neither the neighbours together with the revoked password, nor a stranger, get at any znode. */
async function expectClosed(stage: Stage, name: string): Promise<void> {
  const owner = await logIn(stage, `${name}:${passwordOf(name, 2)}`);
  let paths: string[] = [];
  // The systems keep deleting znodes.
  await expect
    .poll(async () => (paths = await pathsAt(owner, `/${name}`)).length)
    .toBeGreaterThan(20);
  const logins = NAMES.map((one) => `${one}:${passwordOf(one, one === name ? 1 : 2)}`);
  for (const client of [await logIn(stage, ...logins), await logIn(stage)]) {
    const attempts: Promise<unknown>[] = paths.flatMap((path) => [
      client.getData(path),
      client.getChildren(path),
      client.setData(path, "taken"),
    ]);
    attempts.push(...[`/${name}/own`, "/own"].map((path) => client.create(path)));
    const codes = (await Promise.allSettled(attempts)).map((result) =>
      result.status === "rejected" ? (result.reason as { code: string }).code : "allowed",
    );
    expect(new Set(codes.filter((code) => code !== "noNode"))).toEqual(new Set(["noAuth"]));
  }
}

await describeWithPeers("Tenants", [SYSTEMS.kafka, SYSTEMS.solr, installReplicas], () => {
  test(
    "three systems work through a rotation and a failover, and none reads another's data",
    async () => {
      const file = join(temporaryFolder(), "tenants.properties");
      const write = (generation: number, previous?: number): void => {
        const lines = NAMES.flatMap((name) => [
          `${name}.path=/${name}`,
          `${name}.znodes=100000`,
          `${name}.password=${passwordOf(name, generation)}`,
          ...(previous ? [`${name}.previousPassword=${passwordOf(name, previous)}`] : []),
        ]);
        writeFileSync(file, ["closeRoot=true", ...lines, ""].join("\n"));
      };
      write(1);
      const stage = await setStage(
        "clickhouse",
        {
          "ensemble.tenants.file": file,
          "DigestAuthenticationProvider.superDigest": digestAcl("super", "horse").id.id,
        },
        "super:horse",
      );
      const ports = stage.ensemble.members.map((member) => member.ports.admin);
      const reload = async (): Promise<void> => {
        const request = { method: "POST", headers: { authorization: "digest super:horse" } };
        for (const port of ports)
          expect((await askAdmin(port, "/commands/reload", request)).statusCode).toBe(200);
      };
      const outdated = async (): Promise<Set<string>> => {
        const asked = ports.map((port) => askAdminJson(port, "/commands/member_state"));
        const all = (await Promise.all(asked)).flatMap((one) => one["tenants"] as TenantReport[]);
        const using = all.filter(({ usage }) => usage.previous_password_connections > 0);
        return new Set(using.map(({ name }) => name));
      };
      for (const name of NAMES) await stage.whenThere(`/${name}`);
      const systems = await Promise.all([runKafka(stage), runClickHouse(stage), runSolr(stage)]);
      const job = () => Promise.all(systems.map((system) => system.job()));
      await job();

      write(2, 1);
      await during({ job }, reload);
      // Each system loses its server, and logs in again with the previous password.
      await putThrough(stage, { job, kept: ["/kafka/controller", "/solr/live_nodes"] });
      await expect.poll(outdated).toEqual(new Set(NAMES));

      await Promise.all(systems.map((system) => system.restart(2)));
      await expect.poll(outdated).toEqual(new Set());
      write(2);
      await during({ job }, reload);
      for (const name of NAMES) await expectClosed(stage, name);
      await job();
    },
    TEST_MS,
  );
});
