/** Starts a real system, and the ensemble of its page in the manual. */
import { spawn } from "node:child_process";
import { openSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { load } from "js-yaml";
import { onTestFailed, onTestFinished } from "vitest";
import { DEADLINE_MS } from "../../support/deadline.ts";
import type { ZooCfg } from "../../support/ensemble/member-layout.ts";
import { startStock } from "../../support/ensemble/presets.ts";
import { eventually } from "../../support/eventually.ts";
import { runCommand } from "../../support/processes/run-command.ts";
import { startServerProcess, type ServerProcess } from "../../support/processes/server-process.ts";
import { SYSTEMS } from "./installs.ts";

export const TEST_MS = 900_000;

/** A short start matters more than speed. */
export const JAVA_FLAGS = [
  ...["-Xmx1g", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"],
  ...["io", "lang", "lang.reflect", "net", "nio", "util", "util.concurrent", "util.zip"]
    .map((name) => `java.${name}`)
    .concat("sun.nio.ch", "sun.net", "jdk.internal.misc", "jdk.internal.platform")
    .map((name) => `--add-opens=java.base/${name}=ALL-UNNAMED`),
];

export const asFlags = (values: object): string[] =>
  Object.entries(values).map(([key, value]) => `-D${key}=${String(value)}`);

export type Stage = Awaited<ReturnType<typeof setStage>>;

/**
 * Starts three servers with the `spec.config` of a page, and the words that an Ensemble allows.
 *
 * @param login `user:password` for the test's own client.
 */
export async function setStage(page: string, changes: ZooCfg = {}, login?: string) {
  const text = readFileSync(`docs/develop/systems/${page}.md`, "utf8");
  const { spec } = load(/```yaml\n(.*?)```/su.exec(text)![1]!) as { spec: { config?: ZooCfg } };
  const words = { "4lw.commands.whitelist": "conf, mntr, ruok, srvr, stat" };
  const ensemble = await startStock(
    "ensemble",
    3,
    { ...words, ...spec.config, ...changes },
    { hasAdmin: true },
  );
  onTestFinished(() => ensemble.dispose());
  const { folder } = ensemble;
  const client = await ensemble.client();
  if (login !== undefined) await client.addAuth("digest", login);
  const showOnFailure = (log: string): void => {
    let tail = "";
    onTestFinished(() => void (tail = readFileSync(log, "utf8").slice(-5000)));
    onTestFailed(() => console.error(`${log}:\n${tail}`));
  };

  for (const id of ensemble.ids)
    showOnFailure(join(ensemble.member(id).folder, `ensemble-${id}.log`));

  const start = async (name: string, file: string, args: string[], env = {}) => {
    const server = await startServerProcess({ name, file, args, folder, clientPort: 0, env });
    showOnFailure(server.logPath);
    onTestFinished(() => server.kill());
    return server;
  };

  /** Starts a Java program of this folder that answers each line with one that begins with "=". */
  const startWorker = (
    classPath: string,
    program: string,
    args: string[],
    flags: string[] = [],
  ) => {
    const log = join(folder, `${program}.log`);
    const source = program.endsWith(".java") ? join(import.meta.dirname, program) : program;
    const words = [...JAVA_FLAGS, ...flags, "-cp", classPath, source, ...args];
    const child = spawn("java", words, {
      cwd: folder,
      stdio: ["pipe", "pipe", openSync(log, "a")],
    });
    showOnFailure(log);
    onTestFinished(() => void child.kill("SIGKILL"));
    const lines = createInterface(child.stdout!)[Symbol.asyncIterator]();
    child.stdin?.on("error", () => undefined);
    return async (line = ""): Promise<string> => {
      child.stdin?.write(`${line}\n`);
      for (;;) {
        const next = await lines.next();
        if (next.done === true) throw new Error(`${program} has ended`);
        if (next.value.startsWith("=")) return next.value.slice(1);
      }
    };
  };

  return {
    ensemble,
    client,
    folder,
    start,
    showOnFailure,
    startWorker,
    /** Compiles a program that the system loads by name, and returns the extended class path. */
    compile: async (jars: string, program: string): Promise<string> => {
      const source = join(import.meta.dirname, program);
      await runCommand("javac", ["-proc:none", "-cp", jars, "-d", folder, source]);
      return `${folder}:${jars}`;
    },
    /** Returns the settings that the page's table requires for one program. */
    settingsOf: (where: string): Record<string, string> => {
      const prefix = /`…` stands for `(.*?)`/u.exec(text)?.[1] ?? "";
      const rows = text
        .replaceAll("…", prefix)
        .replaceAll("SERVERS", ensemble.connectString())
        .replaceAll(/SERVER(\d)/gu, (_, id) => ensemble.connectString(Number(id)))
        .matchAll(/^\| (\w+) +\| `([\w.-]+)(?:=|: )(\S+)` +\| (?!only)/gmu);
      return Object.fromEntries(
        [...rows].filter((row) => row[1] === where).map((row) => [row[2]!, row[3]!]),
      );
    },
    startJava: (name: string, classPath: string, ...words: string[]): Promise<ServerProcess> =>
      start(name, "java", [...JAVA_FLAGS, "-cp", classPath, ...words]),
    /** Writes a file of properties, and returns its path. */
    writeProperties: (name: string, values: Record<string, string | number | boolean>): string => {
      const lines = Object.entries(values).map(([key, value]) => `${key}=${value}\n`);
      writeFileSync(join(folder, name), lines.join(""));
      return join(folder, name);
    },
    whenThere: (path: string): Promise<void> =>
      eventually(
        `${path} exists`,
        async () => (await client.exists(path)) !== null,
        DEADLINE_MS,
        250,
      ),
  };
}

/** Starts a Kafka broker or controller. Its data outlives a restart under the same name. */
export async function startKafka(
  { folder, startJava, writeProperties }: Stage,
  name: string,
  settings: Record<string, string | number | boolean>,
  flags: string[] = [],
): Promise<ServerProcess> {
  const logging = `-Dlog4j.configuration=file:${writeProperties("log4j.properties", {
    "log4j.rootLogger": "INFO, all",
    "log4j.appender.all": "org.apache.log4j.ConsoleAppender",
    "log4j.appender.all.target": "System.err",
    "log4j.appender.all.layout": "org.apache.log4j.SimpleLayout",
  })}`;
  const all = { "log.dirs": join(folder, name), ...settings };
  const file = writeProperties(`${name}.properties`, all);
  return startJava(name, await SYSTEMS.kafka(), logging, ...flags, "kafka.Kafka", file);
}

/** Calls a system's REST API. Returns undefined while that fails. */
export async function callApi<T>(
  port: number,
  path: string,
  method = "GET",
  body?: object,
): Promise<T | undefined> {
  const headers = { Accept: "application/json", "Content-Type": "application/json" };
  const options = { method, headers, body: JSON.stringify(body), redirect: "manual" } as const;
  try {
    const response = await fetch(`http://127.0.0.1:${port}${path}`, options);
    const text = await response.text();
    return response.ok ? (JSON.parse(text || "{}") as T) : undefined;
  } catch {
    return undefined;
  }
}

/** Waits until one of the ports matches, and returns its index. */
export async function findActive(ports: number[], matches: (port: number) => Promise<unknown>) {
  let index = -1;
  const isFound = async () =>
    (index = (await Promise.all(ports.map(matches))).findIndex(Boolean)) >= 0;
  await eventually("one is active", isFound, DEADLINE_MS, 500);
  return index;
}
