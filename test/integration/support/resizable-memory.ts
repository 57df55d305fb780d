/** Shows a server a machine whose memory the test can change while it runs. */
import { rename, writeFile } from "node:fs/promises";

const PRELOAD = `
require("os").totalmem = () => Number(require("fs").readFileSync(process.env.MEMORY));
require("module").syncBuiltinESMExports();`;

/** Returns the server's environment. Its files begin with `prefix`. */
export async function resizableMemory(prefix: string, mib: number) {
  const resize = async (toMiB: number): Promise<void> => {
    await writeFile(`${prefix}.new`, String(toMiB * 2 ** 20));
    await rename(`${prefix}.new`, prefix);
  };
  await writeFile(`${prefix}.cjs`, PRELOAD);
  await resize(mib);
  return { resize, env: { NODE_OPTIONS: `--require ${prefix}.cjs`, MEMORY: prefix } };
}
