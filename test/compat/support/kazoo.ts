/**
 * Installs the Python client kazoo once, in a virtual environment in the cache folder, and runs
 * scripts with it. The environment is used only through its own `python`, never through the scripts
 * in its `bin`, because those remember the folder in which the environment was built.
 */
import path from "node:path";
import { installOnce, isCached } from "../../support/installs/cache.ts";
import { requireTools, type ToolName } from "../../support/installs/missing-tools.ts";
import { runCommand, type CommandResult } from "../../support/processes/run-command.ts";

const KAZOO_VERSION = "2.11.0";
/** The version that kazoo's `sasl` extra requires. */
const PURE_SASL_VERSION = "0.6.2";
const KERBEROS_VERSION = "1.3.1";
const ENTRY = `kazoo-${KAZOO_VERSION}-sasl-${PURE_SASL_VERSION}`;

/** A Python that can import kazoo. */
export interface Kazoo {
  readonly version: string;
  /** Path of the interpreter. */
  readonly python: string;
}

/**
 * Installs kazoo into the cache, or finds it there.
 * @throws MissingToolError when python3 is missing, or pip or venv for the first installation.
 */
export async function installKazoo(): Promise<Kazoo> {
  return install(ENTRY, [], []);
}

/** Like {@link installKazoo}, with the binding to MIT's library, which pip compiles. */
export async function installKerberosKazoo(): Promise<Kazoo> {
  const entry = `${ENTRY}-kerberos-${KERBEROS_VERSION}`;
  return install(entry, [`kerberos==${KERBEROS_VERSION}`], ["gcc", "libkrb5", "pythonHeaders"]);
}

async function install(entry: string, extras: string[], tools: ToolName[]): Promise<Kazoo> {
  if (isCached(entry)) {
    requireTools("run kazoo", ["python3"]);
  } else {
    requireTools("install kazoo", ["python3", "venv", "pip", ...tools]);
  }
  const folder = await installOnce(entry, async (building) => {
    await runCommand("python3", ["-m", "venv", building]);
    const pip = ["-m", "pip", "install", "--quiet", "--disable-pip-version-check"];
    const packages = [`kazoo==${KAZOO_VERSION}`, `pure-sasl==${PURE_SASL_VERSION}`];
    await runCommand(pythonOf(building), [...pip, ...packages, ...extras]);
  });
  return { version: KAZOO_VERSION, python: pythonOf(folder) };
}

/**
 * Runs a Python script given as text; `args` are its `sys.argv[1:]`.
 * @throws Error with its output when its exit code is not 0 or it takes over a minute.
 */
export async function runKazoo(
  script: string,
  args: readonly string[] = [],
): Promise<CommandResult> {
  const { python } = await installKazoo();
  return runCommand(python, ["-c", script, ...args]);
}

/** Like {@link runKazoo}, for a script in a file. The script can import its neighbours. */
export async function runKazooFile(file: string, args: readonly string[]): Promise<CommandResult> {
  const { python } = await installKazoo();
  // -B: no compiled files beside the sources.
  return runCommand(python, ["-B", file, ...args]);
}

function pythonOf(folder: string): string {
  return path.join(folder, "bin", "python");
}
