/** Runs a real system on the ensemble of its page, through a killed leader and a rolling restart. */
import { spawn } from "node:child_process";
import { openSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { load } from "js-yaml";
import { expect, onTestFailed, onTestFinished } from "vitest";
import type { EnsembleClient } from "../../../src/index.ts";
import { DEADLINE_MS } from "../../support/deadline.ts";
import type { ZooCfg } from "../../support/ensemble/member-layout.ts";
import { startStock } from "../../support/ensemble/presets.ts";
import { eventually } from "../../support/eventually.ts";
import { startServerProcess, type ServerProcess } from "../../support/processes/server-process.ts";

export const TEST_MS = 900_000;

/** A short start matters more than speed. */
const JAVA_FLAGS = [
  ...["-Xmx1g", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"],
  ...["io", "lang", "lang.reflect", "net", "nio", "util", "util.concurrent"]
    .map((name) => `java.${name}`)
    .concat("sun.nio.ch", "jdk.internal.misc")
    .map((name) => `--add-opens=java.base/${name}=ALL-UNNAMED`),
];

export type Stage = Awaited<ReturnType<typeof setStage>>;

/** Starts three servers with the `spec.config` of a page, and the words that an Ensemble allows. */
export async function setStage(page: string) {
  const text = readFileSync(`docs/develop/systems/${page}.md`, "utf8");
  const { spec } = load(/```yaml\n(.*?)```/su.exec(text)![1]!) as { spec: { config?: ZooCfg } };
  const words = { "4lw.commands.whitelist": "conf, mntr, ruok, srvr, stat" };
  const ensemble = await startStock("ensemble", 3, { ...words, ...spec.config });
  onTestFinished(() => ensemble.dispose());
  const { folder } = ensemble;
  const client = await ensemble.client();
  const showOnFailure = (log: string): void => {
    let tail = "";
    onTestFinished(() => void (tail = readFileSync(log, "utf8").slice(-5000)));
    onTestFailed(() => console.error(`${log}:\n${tail}`));
  };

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
    const [log, source] = [join(folder, `${program}.log`), join(import.meta.dirname, program)];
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
    startWorker,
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

interface Ordeal {
  /** One piece of the system's work, which also checks all earlier ones. It must never fail. */
  readonly job: () => Promise<unknown>;
  /** Ephemeral nodes, or folders of them, that must stay the same. */
  readonly kept: readonly string[];
  /** @default true */
  readonly killsLeader?: boolean;
}

/** Repeats the job all the time, and waits for a whole one after each step. */
export async function putThrough({ ensemble, client }: Stage, ordeal: Ordeal): Promise<void> {
  const { job, kept, killsLeader = true } = ordeal;
  await job();
  const before = await ownersOf(client, kept);
  expect(before.length).toBeGreaterThanOrEqual(kept.length);
  const during = async (step: () => Promise<unknown>): Promise<void> => {
    let isOver = false;
    const working = async (): Promise<void> => {
      while (!isOver) await job();
      await job();
    };
    await Promise.all([working(), step().finally(() => (isOver = true))]);
  };
  if (killsLeader) {
    const killed = await ensemble.whenLed();
    await during(() => ensemble.kill(killed));
    await ensemble.start("ensemble", killed);
  }
  for (const id of [...(await ensemble.followers()), await ensemble.whenLed()]) {
    await during(async () => {
      await ensemble.stop(id);
      await ensemble.start("ensemble", id);
    });
  }
  expect(await ownersOf(client, kept)).toEqual(before);
}

async function ownersOf(client: EnsembleClient, paths: readonly string[]): Promise<string[]> {
  await client.sync();
  const found = paths.map(async (path) => {
    const children = [...(await client.getChildrenWithData(path))];
    const nodes = [["", await client.getData(path)] as const, ...children];
    return nodes
      .filter(([, { stat }]) => stat.ephemeralOwner !== 0n)
      .map(([name, { stat }]) => `${path}/${name} ${stat.czxid} ${stat.ephemeralOwner}`);
  });
  return (await Promise.all(found)).flat();
}
