/** Podman with the released images, in a store and a network namespace of its own. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { dump } from "js-yaml";
import { afterAll, beforeAll, onTestFinished } from "vitest";
import { FILES, IMAGES, type Architecture } from "../../../scripts/release/files.ts";
import { manifest } from "../../../src/system/installation.ts";
import { eventually } from "../../support/eventually.ts";
import { installApacheZooKeeper } from "../../support/installs/apache-zookeeper.ts";
import { installJavaRuntime } from "../../support/installs/java-runtime.ts";
import { runCommand } from "../../support/processes/run-command.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

const given = process.env["ENSEMBLE_RELEASE"];

/** A given release may have been built with `--image`. */
export const PLAIN =
  given === undefined
    ? `ensemble:${manifest.version}`
    : /(?<=image: )\S+/u.exec(readFileSync(join(given, FILES.compose), "utf8"))![0];
export const ROOT = `${PLAIN}-root`;

const home = mkdtempSync(join(tmpdir(), "podman-"));
const url = `unix://${home}/socket`;
const env = {
  CONTAINERS_CONF: `${home}/conf`,
  DOCKER_HOST: url,
  COMPOSE_HTTP_TIMEOUT: "240",
  PYTHONPATH: join(import.meta.dirname, "python"),
  PYTHONDONTWRITEBYTECODE: "1",
};
const STORE = ["--root", `${home}/store`, "--runroot", `${home}/run`, "--tmpdir", `${home}/tmp`];

const SETTINGS = `[containers]
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
[engine]
cgroup_manager = "cgroupfs"
events_logger = "file"
runtime = "runc"
[network]
network_backend = "netavark"
network_config_dir = "${home}/networks"
`;

export const release = given ?? join(home, "release");

export function podman(...args: string[]) {
  return runCommand("podman", ["--url", url, ...args], { allowFailure: true });
}

function local(...args: string[]) {
  return runCommand("podman", [...STORE, ...args], { env });
}

async function buildOriginals(): Promise<void> {
  const contexts = [
    `--build-context=runtime=${await installJavaRuntime()}`,
    `--build-context=apache=${(await installApacheZooKeeper("3.9")).folder}`,
  ];
  for (const name of ["zookeeper", "bitnami", "confluent"]) {
    const flags = ["--isolation=chroot", "--pull-never", `--build-arg=SYSTEM=${PLAIN}`];
    const recipe = join(import.meta.dirname, "originals");
    await local("build", ...flags, ...contexts, "--target", name, "-t", name, recipe);
  }
}

/** Runs the engine for the tests of the calling file. */
export function useEngine(architecture: Architecture = "amd64"): void {
  let stop = async (): Promise<unknown> => undefined;
  beforeAll(async () => {
    if (!existsSync(release)) {
      const flags = [release, "--arch", architecture];
      await runCommand("npm", ["run", "release", "--", ...flags], { timeoutMs: 15 * 60_000 });
    }
    writeFileSync(env.CONTAINERS_CONF, SETTINGS);
    for (const file of Object.values(IMAGES[architecture]))
      await local("load", "-i", join(release, file));
    if (architecture === "amd64") await buildOriginals();
    const service = ["podman", ...STORE, "system", "service", "--time=0", url];
    const words = ["--net", "sh", "-ec", 'ip link set lo up; exec "$@"', "sh", ...service];
    const child = spawn("unshare", words, { env: { ...process.env, ...env }, stdio: "ignore" });
    stop = async () => child.kill() && once(child, "exit");
    await eventually("the engine listens", () => existsSync(join(home, "socket")));
  }, 20 * 60_000);

  afterAll(async () => {
    await podman("rm", "--all", "--force", "--time=0");
    await stop();
    // Each exec leaves a monitor, whose cleanup would mount the store again five minutes later.
    await eventually("no process uses this engine's store", async () => {
      const flags = ["-KILL", "--full", `${home}/store`];
      return (await runCommand("pkill", flags, { allowFailure: true })).exitCode === 1;
    });
    await runCommand("umount", [`${home}/store/overlay`], { allowFailure: true });
    await runCommand("rm", ["-rf", "--one-file-system", home]);
  });
}

/** A folder with a compose file. Its containers and volumes go when the test ends. */
export class Project {
  readonly folder = join(temporaryFolder(), "app");

  constructor() {
    mkdirSync(this.folder);
    onTestFinished(async () => {
      await this.try("down --volumes --remove-orphans --timeout 0");
    });
  }

  write(file: object): void {
    writeFileSync(join(this.folder, "compose.yaml"), dump(file));
  }

  /** Runs Compose with a line of the shell. */
  try(line: string, allowFailure = true) {
    const options = { cwd: this.folder, env, allowFailure };
    return runCommand("sh", ["-c", `docker-compose ${line}`], options);
  }

  /** Runs a script with `docker compose` commands, without a terminal. */
  async script(text: string) {
    const script = text
      .replaceAll("docker compose", "docker-compose")
      .replaceAll(/(?<=compose (?:exec|run)) /gu, " -T ");
    const options = { cwd: this.folder, env, allowFailure: true };
    const { exitCode, stdout, stderr } = await runCommand("sh", ["-ec", script], options);
    return { code: exitCode, text: stdout + stderr };
  }

  async run(line: string): Promise<string> {
    return (await this.try(line, false)).stdout;
  }

  /** Runs a line of the shell in a service's container. */
  exec(service: string, line: string) {
    return podman("exec", `app_${service}_1`, "bash", "-c", `PATH=/usr/local/bin:$PATH; ${line}`);
  }

  async whenServing(...services: string[]): Promise<void> {
    const serves = async (one: string) =>
      (await this.exec(one, "cub zk-ready localhost:2181 5")).exitCode === 0;
    try {
      for (const one of services) await eventually(`${one} serves`, () => serves(one));
    } catch (cause) {
      throw new Error(await this.run("logs --no-color --tail 15"), { cause });
    }
  }

  /** Runs a command of Ensemble's shell. */
  async shell(service: string, line: string): Promise<string> {
    const { stdout, stderr, exitCode } = await this.exec(service, `ensemble shell ${line}`);
    if (exitCode !== 0) throw new Error(`${line}: ${stderr}`);
    return stdout.trim();
  }
}
