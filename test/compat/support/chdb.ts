/**
 * ClickHouse itself, as a Python module (`chdb-core`) in the cache folder. It is half a gigabyte
 * and is downloaded once. If the download is impossible, the tests that need it are skipped with a
 * message.
 */
import { isCached, installOnce } from "../../support/installs/cache.ts";
import { MissingToolError, requireTools } from "../../support/installs/missing-tools.ts";
import { runCommand, type CommandResult } from "../../support/processes/run-command.ts";

const INSTALL_TIMEOUT_MS = 400_000;

/**
 * Installs ClickHouse into the cache, or finds it there. Returns its folder.
 * @throws MissingToolError when python3 or pip is missing, or pip cannot download it.
 */
export function installClickHouse(): Promise<string> {
  return installChdb("chdb-core", "26.12.0");
}

/** Like `installClickHouse`, for any release. */
export async function installChdb(name: string, version: string): Promise<string> {
  const entry = `${name}-${version}`;
  requireTools("run ClickHouse", isCached(entry) ? ["python3"] : ["python3", "pip"]);
  return installOnce(entry, async (building) => {
    const pip = ["-m", "pip", "install", "--quiet", "--disable-pip-version-check", "--no-deps"];
    const what = ["--target", building, `${name}==${version}`];
    const options = { timeoutMs: INSTALL_TIMEOUT_MS, allowFailure: true };
    const { exitCode, stderr } = await runCommand("python3", [...pip, ...what], options);
    if (exitCode === 0) return;
    console.error(stderr);
    throw new MissingToolError("fetch ClickHouse (300 MB)", ["pip"]);
  });
}

/**
 * Runs a Python script that can import `chdb`, with `input` on its standard input.
 * @throws Error as `runCommand` does.
 */
export async function runClickHouse(
  file: string,
  args: readonly string[],
  input: string,
): Promise<CommandResult> {
  const env = { PYTHONPATH: await installClickHouse() };
  return runCommand("python3", ["-B", file, ...args], { env, input });
}
