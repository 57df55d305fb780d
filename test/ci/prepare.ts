/**
 * Downloads and compiles what slices need: `node test/ci/prepare.ts SLICE...`. A test installs what
 * it misses too, but within its own time limit, and at the expense of the tests beside it.
 */
import { installCertManager } from "../cluster/support/cert-manager.ts";
import { installReplicas } from "../compat/clickhouse/replicas.ts";
import { installClickHouse } from "../compat/support/chdb.ts";
import { installClickHouseServer } from "../compat/support/clickhouse-server.ts";
import { compileGitOps } from "../compat/support/gitops.ts";
import { installKazoo, installKerberosKazoo } from "../compat/support/kazoo.ts";
import { installLauncherScripts } from "../compat/support/launchers.ts";
import { compileGo, installCurator, otherClients } from "../compat/support/other-clients.ts";
import { installS3Server } from "../compat/support/s3-server.ts";
import { installSaslCClient } from "../compat/support/sasl-c-client.ts";
import { installSecurityExtras } from "../compat/support/zookeeper-security-tests.ts";
import { installZooKeeperTests } from "../compat/support/zookeeper-tests.ts";
import { LARGE_SYSTEMS, SYSTEMS, TESTCONTAINERS } from "../compat/systems/installs.ts";
import { APACHE_LINES, installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { cachedPath } from "../support/installs/cache.ts";
import { classArchiveFlags } from "../support/installs/class-archive.ts";
import { installAzurite, installFakeGcs } from "../support/installs/cloud-emulators.ts";
import { installJavaRuntime } from "../support/installs/java-runtime.ts";
import { installKrew } from "../support/installs/krew.ts";
import { installMinio } from "../support/installs/minio.ts";
import { runCommand } from "../support/processes/run-command.ts";

type Install = () => Promise<unknown>;

const controlPlane = (name: string, env = {}): Install => {
  const CLUSTER_HOME = cachedPath(`cluster-${name}`);
  const options = { env: { CLUSTER_HOME, ...env }, timeoutMs: 60 * 60_000 };
  return () => runCommand("test/cluster/kubernetes/build.sh", ["--control-plane-only"], options);
};

const slices = process.argv.slice(2);
const minors = slices.flatMap((slice) => /(?<=^kubernetes-)[\d.]+$/u.exec(slice) ?? []);

/** A row applies if its pattern matches the name of a slice. */
const NEEDS: [RegExp, ...Install[]][] = [
  [
    /^compat-|^pods-(?:adopt|migration)/u,
    ...APACHE_LINES.map((line) => () => installApacheZooKeeper(line)),
  ],
  [/^compat-|^fresh-contention/u, installKazoo, ...otherClients.map(({ install }) => install)],
  [/^compat-/u, async () => classArchiveFlags(await installApacheZooKeeper())],
  [/^compat-clients/u, installClickHouse, installClickHouseServer],
  [/^compat-launchers/u, installLauncherScripts, SYSTEMS.kafka],
  [/^compat-security/u, installKerberosKazoo],
  [/^compat-backups/u, installS3Server],
  [/^compat-tools/u, () => compileGo("telegraf", "telegraf-input")],
  [/^compat-backups|^pods-(?:disasters|restores)/u, installMinio],
  [/cloud-stores$/u, installAzurite, installFakeGcs],
  [/^compose|^pods-(?:adopt|clients|migration)/u, installApacheZooKeeper, installJavaRuntime],
  [/^compose/u, ...Object.values(TESTCONTAINERS)],
  [/^gitops/u, compileGitOps],
  [/^kubernetes-api/u, controlPlane("api")],
  [/^kubernetes-/u, ...minors.map((minor) => controlPlane(minor, { CLUSTER_KUBERNETES: minor }))],
  [/^pods-cert-manager/u, installCertManager],
  [/^pods-outside/u, () => installCurator("curator/RecipePeer.java")],
  [/^pods-release/u, installKrew],
  [/^systems-clickhouse/u, installReplicas, installS3Server],
  [/^systems-kafka/u, SYSTEMS.kafka],
  [/^systems-tenants/u, SYSTEMS.kafka, SYSTEMS.solr, installReplicas],
  [/^systems$/u, ...Object.values(SYSTEMS)],
  ...Object.entries(LARGE_SYSTEMS).map(
    ([name, install]) => [new RegExp(`^systems-${name}`, "u"), install] as const,
  ),
  [/^workflows/u, () => runCommand(".ci/workflows", ["--install"])],
  [/^zookeeper/u, installZooKeeperTests],
  [/^zookeeper-security/u, installSecurityExtras, installSaslCClient],
];

for (const [pattern, ...installs] of NEEDS) {
  const users = slices.filter((slice) => pattern.test(slice));
  if (users.length === 0) continue;
  console.log(`${Math.round(process.uptime())} s: preparing ${users.join(", ")}`);
  for (const install of installs) {
    try {
      await install();
    } catch (error) {
      console.error(error);
      process.exitCode = 1;
    }
  }
}
