/** Two ClickHouse 25.8 servers. The library of chDB 3.7.2 is the last one that contains the server. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DEADLINE_MS } from "../../support/deadline.ts";
import { eventually } from "../../support/eventually.ts";
import { findFreePorts } from "../../support/processes/ports.ts";
import { startServerProcess, type ServerProcess } from "../../support/processes/server-process.ts";
import { installChdb } from "../support/chdb.ts";

export const installReplicas = (): Promise<string> => installChdb("chdb", "3.7.2");

const address = (tag: string, port: number): string =>
  `<${tag}><host>127.0.0.1</host><port>${port}</port></${tag}>`;

export class Replica {
  readonly name: string;
  readonly folder: string;
  /** HTTP, native and interserver. */
  readonly #ports: number[];
  readonly #cluster: number[];
  #process: ServerProcess | undefined;

  constructor(name: string, parent: string, ports: number[], cluster: number[]) {
    this.name = name;
    this.folder = join(parent, name);
    this.#ports = ports;
    this.#cluster = cluster;
  }

  get logPath(): string {
    return this.#process!.logPath;
  }

  /**
   * @param keepers client ports, in the order in which it tries them.
   * @param others a client port for each further ensemble, by the name that a table's path uses.
   * @param access further elements of `<zookeeper>`, such as `<identity>`.
   */
  async start(
    keepers: readonly number[],
    others: Record<string, number> = {},
    access = "",
  ): Promise<void> {
    const auxiliary = Object.entries(others).map(
      ([label, port]) => `<${label}>${address("node", port)}</${label}>`,
    );
    const { name, folder } = this;
    const [http = 0, tcp, interserver] = this.#ports;
    mkdirSync(folder, { recursive: true });
    writeFileSync(
      join(folder, "config.xml"),
      `<clickhouse>
<path>${folder}/data/</path><logger><level>warning</level><console>1</console></logger>
<listen_host>127.0.0.1</listen_host><http_port>${http}</http_port><tcp_port>${tcp}</tcp_port>
<interserver_http_host>127.0.0.1</interserver_http_host>
<interserver_http_port>${interserver}</interserver_http_port>
<mlock_executable>false</mlock_executable>
<skip_binary_checksum_checks>true</skip_binary_checksum_checks>
<send_crash_reports><enabled>false</enabled></send_crash_reports>
<shutdown_wait_unfinished>1</shutdown_wait_unfinished>
<background_schedule_pool_size>16</background_schedule_pool_size>
<zookeeper>${keepers.map((port) => address("node", port)).join("")}
${access}<zookeeper_load_balancing>in_order</zookeeper_load_balancing></zookeeper>
<auxiliary_zookeepers>${auxiliary.join("")}</auxiliary_zookeepers>
<macros><shard>01</shard><replica>${name}</replica></macros>
<distributed_ddl><path>/clickhouse/task_queue/ddl</path></distributed_ddl>
<keeper_map_path_prefix>/keeper_map</keeper_map_path_prefix>
<remote_servers><both><shard>
${this.#cluster.map((port) => address("replica", port)).join("")}
</shard></both></remote_servers>
<profiles><default><alter_sync>2</alter_sync><mutations_sync>2</mutations_sync></default></profiles>
<quotas><default/></quotas>
<users><default><password/><networks><ip>127.0.0.1</ip></networks>
<profile>default</profile><quota>default</quota></default></users>
</clickhouse>`,
    );
    const library = join(await installReplicas(), "chdb/_chdb.abi3.so");
    this.#process = await startServerProcess({
      name,
      file: "python3",
      args: [join(import.meta.dirname, "server.py"), library, "config.xml"],
      folder,
      clientPort: http,
      env: { AWS_EC2_METADATA_DISABLED: "true", CLICKHOUSE_WATCHDOG_ENABLE: "0" },
    });
    const isUp = async () => (await this.query("select 1").catch(() => "")) === "1";
    await eventually(`${name} answers`, isUp, DEADLINE_MS, 250);
  }

  async stop(): Promise<void> {
    await this.#process?.stop(DEADLINE_MS);
  }

  async kill(): Promise<void> {
    await this.#process?.kill();
  }

  /** Runs a statement, and returns its rows as text. */
  async query(body: string): Promise<string> {
    const url = `http://127.0.0.1:${this.#ports[0]}/?wait_end_of_query=1`;
    const response = await fetch(url, { method: "POST", body });
    const text = (await response.text()).trimEnd();
    if (!response.ok) throw new Error(`${this.name}: ${body}: ${text}`);
    return text;
  }

  /** The number of sessions that it has opened since its start. */
  async countSessions(): Promise<number> {
    return Number(await this.query("select value from system.events where event='ZooKeeperInit'"));
  }
}

export async function layOutReplicas(folder: string): Promise<[Replica, Replica]> {
  const ports = await findFreePorts(6);
  const cluster = [ports[1], ports[4]];
  return [
    new Replica("r1", folder, ports.slice(0, 3), cluster),
    new Replica("r2", folder, ports.slice(3), cluster),
  ];
}
