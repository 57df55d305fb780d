/** Starts the commands of a version that run until they are stopped, such as a server. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { askServerMode } from "../../support/clients/four-letter-word.ts";
import { DEADLINE_MS } from "../../support/deadline.ts";
import { findFreePorts } from "../../support/processes/ports.ts";
import { startServerProcess } from "../../support/processes/server-process.ts";
import type { Version } from "./version.ts";

export interface Running extends AsyncDisposable {
  /** Returns standard output and standard error so far. */
  output(): string;
  /** Asks until there is an answer that is neither undefined nor false. */
  until<T>(ask: () => Promise<T | undefined | false> | T | undefined | false): Promise<T>;
}

/** Starts a command. Its output goes to a file in `folder`. */
export async function start(
  version: Version,
  folder: string,
  args: readonly string[],
  env: Record<string, string> = {},
): Promise<Running> {
  const child = await startServerProcess({
    name: `${args[0]}-${crypto.randomUUID()}`,
    file: process.execPath,
    args: [version.entry, ...args],
    folder,
    clientPort: 0,
    env,
  });
  const output = (): string => readFileSync(child.logPath, "utf8");
  return {
    output,
    async until(ask) {
      const endMs = Date.now() + DEADLINE_MS;
      while (Date.now() < endMs) {
        const answer = await ask();
        if (answer !== undefined && answer !== false) return answer;
        if (child.hasExited()) break;
        await sleep(100);
      }
      await child.stop();
      throw new Error(`Waited in vain for 'ensemble ${args.join(" ")}':\n${output()}`);
    },
    [Symbol.asyncDispose]: () => child.stop(60_000),
  };
}

export interface Server extends Running {
  readonly port: number;
  readonly address: string;
  readonly adminUrl: string;
  readonly metricsUrl: string;
}

export interface ServerOptions {
  /** Whether the server is the only member of a quorum, with the ports that backups need. */
  readonly isMember?: boolean;
  /** More lines for the configuration file. */
  readonly lines?: readonly string[];
  readonly env?: Record<string, string>;
}

/** Starts a server with the dataDir `server` in `folder`, and waits until it serves. */
export async function startServer(
  version: Version,
  folder: string,
  { isMember = false, lines = [], env }: ServerOptions = {},
): Promise<Server> {
  const [port = 0, admin, metrics, quorum, election] = await findFreePorts(5);
  const address = `127.0.0.1:${port}`;
  const dataDir = join(folder, "server");
  mkdirSync(dataDir, { recursive: true });
  if (isMember) writeFileSync(join(dataDir, "myid"), "1\n");
  const member = [
    `server.1=127.0.0.1:${quorum}:${election};${address}`,
    ...["standaloneEnabled=false", "reconfigEnabled=true", "initLimit=30", "syncLimit=30"],
  ];
  const config = [
    ...(isMember ? member : [`clientPort=${port}`, "clientPortAddress=127.0.0.1"]),
    `dataDir=${dataDir}`,
    `admin.serverPort=${admin}`,
    "metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
    "metricsProvider.httpHost=127.0.0.1",
    `metricsProvider.httpPort=${metrics}`,
    ...["tickTime=2000", "maxSessionTimeout=3600000", "preAllocSize=1"],
    ...["4lw.commands.whitelist=*", "extendedTypesEnabled=true"],
    ...lines,
  ];
  const file = join(folder, "zoo.cfg");
  writeFileSync(file, `${config.join("\n")}\n`);
  const running = await start(version, folder, ["server", file], env);
  await running.until(() => askServerMode("127.0.0.1", port));
  const urlOf = (each?: number): string => `http://127.0.0.1:${each}`;
  return { ...running, port, address, adminUrl: urlOf(admin), metricsUrl: urlOf(metrics) };
}

/** Returns the body at a URL, or undefined while nothing answers there with success. */
export async function fetchText(url: string): Promise<string | undefined> {
  const response = await fetch(url).catch(() => undefined);
  const text = await response?.text();
  return response?.ok === true ? text : undefined;
}
