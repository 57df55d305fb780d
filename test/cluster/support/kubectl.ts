/**
 * Runs the programs of the test cluster as a person at a terminal would. Everybody uses `kubectl`,
 * so the tests check what it prints.
 */
import { execFile } from "node:child_process";
import { delimiter, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { ENTRY_POINT } from "../../support/entry-point.ts";
import { cachedPath } from "../../support/installs/cache.ts";

/** The folder in which the recipe in `kubernetes/` keeps its builds and the running cluster. */
export const CLUSTER_HOME = process.env["CLUSTER_HOME"] ?? cachedPath("cluster");

const KUBECONFIG = join(CLUSTER_HOME, "kubeconfig");

/** The plugin lies beside the tests' bundle. Without a bundle, that of the clone is found. */
const PLUGINS = [dirname(ENTRY_POINT), fileURLToPath(new URL("../../../bin", import.meta.url))];

const OUTPUT_BYTES_MAX = 64 * 1024 * 1024;

/** Output and exit code of a program. */
export interface Ran {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** The environment in which the cluster's programs find the cluster and the plugin. */
export function clusterEnv(): NodeJS.ProcessEnv {
  const path = [join(CLUSTER_HOME, "bin"), ...PLUGINS, process.env["PATH"]].join(delimiter);
  return { ...process.env, PATH: path, CLUSTER_HOME, KUBECONFIG };
}

/** Runs a program, with the cluster's programs first in the path. Resolves for any exit code. */
export function run(program: string, args: readonly string[], input = ""): Promise<Ran> {
  return new Promise((resolve, reject) => {
    const options = { env: clusterEnv(), maxBuffer: OUTPUT_BYTES_MAX };
    const child = execFile(program, args, options, (error, stdout, stderr) => {
      const code = error === null ? 0 : error.code;
      if (typeof code === "number") resolve({ code, stdout, stderr });
      else reject(new Error(`${program} could not be run to its end`, { cause: error }));
    });
    // A program that exits without reading its input reports the reason itself.
    child.stdin?.on("error", () => undefined);
    child.stdin?.end(input);
  });
}

/** Runs a program that must succeed; returns its standard output. */
export async function must(
  program: string,
  args: readonly string[],
  input?: string,
): Promise<string> {
  const { code, stdout, stderr } = await run(program, args, input);
  if (code === 0) return stdout;
  throw new Error(`${program} ${args.join(" ")} ended with ${code}: ${stderr}${stdout}`);
}

/** Runs `kubectl` with arguments as at a terminal, separated by single spaces. */
export function kubectl(line: string, input?: string): Promise<string> {
  return must("kubectl", line.split(" "), input);
}

/** Applies objects on the server side; throws with the API server's message if it refuses them. */
export function apply(...objects: readonly object[]): Promise<string> {
  const list = { apiVersion: "v1", kind: "List", items: objects };
  return kubectl("apply --server-side -f -", JSON.stringify(list));
}

/** Returns the output of `kubectl get … -o json` as an object. */
export async function get<T = Record<string, unknown>>(what: string): Promise<T> {
  return JSON.parse(await kubectl(`get ${what} -o json`)) as T;
}
