/**
 * Debian's ClickHouse server. It is much older than the Python module, but only a server has the
 * port by which replicas fetch their parts.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, readdir, writeFile } from "node:fs/promises";
import path from "node:path";
import { expect, onTestFinished } from "vitest";
import { installOnce } from "../../support/installs/cache.ts";
import { requireTools } from "../../support/installs/missing-tools.ts";
import { findFreePorts } from "../../support/processes/ports.ts";
import { runCommand } from "../../support/processes/run-command.ts";

/** Runs a statement. Returns its rows as text. */
export type Query = (statement: string) => Promise<string>;

/** Returns the program. Its package would start a service, so it is only unpacked. */
export async function installClickHouseServer(): Promise<string> {
  requireTools("run a ClickHouse server", ["clickhouse"]);
  const folder = await installOnce("clickhouse-server", async (cwd) => {
    await runCommand("apt-get", ["download", "-qq", "clickhouse-server"], { cwd });
    const [file = ""] = await readdir(cwd);
    await runCommand("dpkg-deb", ["--extract", file, "."], { cwd });
  });
  return path.join(folder, "usr/sbin/clickhouse-server");
}

/** Starts a server for the current test, with its files in `folder`. */
export async function startClickHouse(folder: string, keepers: readonly number[]): Promise<Query> {
  const [http, tcp, replicas] = await findFreePorts(3);
  const nodes = keepers.map((port) => `<node><host>127.0.0.1</host><port>${port}</port></node>`);
  const file = path.join(folder, "config.xml");
  await mkdir(folder, { recursive: true });
  await writeFile(
    file,
    `<yandex>
<logger><level>warning</level><log>${folder}/log</log></logger>
<path>${folder}/</path><mark_cache_size>5368709120</mark_cache_size>
<listen_host>127.0.0.1</listen_host><http_port>${http}</http_port><tcp_port>${tcp}</tcp_port>
<interserver_http_host>127.0.0.1</interserver_http_host>
<interserver_http_port>${replicas}</interserver_http_port>
<zookeeper>${nodes.join("")}</zookeeper>
<profiles><default/></profiles><quotas><default/></quotas>
<users><default><password/><profile>default</profile><quota>default</quota>
<networks><ip>127.0.0.1</ip></networks></default></users>
</yandex>`,
  );
  const args = [`--config-file=${file}`];
  const child = spawn(await installClickHouseServer(), args, { cwd: folder, stdio: "ignore" });
  const exit = once(child, "exit");
  onTestFinished(async () => {
    child.kill("SIGKILL");
    await exit;
  });
  const query: Query = async (body) => {
    const response = await fetch(`http://127.0.0.1:${http}/`, { method: "POST", body });
    const text = (await response.text()).trimEnd();
    if (!response.ok) throw new Error(text);
    return text;
  };
  await expect.poll(() => query("select 1")).toBe("1");
  return query;
}
