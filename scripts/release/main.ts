/** `npm run release -- DIR`: writes everything that users install. See docs/internals/releasing.md. */
import { mkdtempSync, rmSync, statSync } from "node:fs";
import { constants, tmpdir } from "node:os";
import { join } from "node:path";
import { EnsembleError, errnoOf, formatBytes, messageOf } from "../../src/base/index.ts";
import { manifest } from "../../src/system/installation.ts";
import { checkMachine } from "./check-machine.ts";
import { listFiles } from "./files.ts";
import { USAGE, readOptions, type ReleaseOptions } from "./options.ts";
import { TargetFolder } from "./target-folder.ts";
import { writeRelease } from "./write-release.ts";

const stop = new AbortController();
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
  process.on(signal, () => {
    process.exitCode = 128 + constants.signals[signal];
    stop.abort(new EnsembleError("refused", `Stopped by ${signal}. Nothing was written`));
  });
}
// A closed pipe, as after `| head`, must not end the run before it has cleaned up.
for (const stream of [process.stdout, process.stderr]) stream.on("error", () => undefined);

async function release({ folder, ...options }: ReleaseOptions): Promise<void> {
  const commit = checkMachine(options.architectures);
  const target = new TargetFolder(folder);
  try {
    const work = mkdtempSync(join(tmpdir(), "ensemble-release-"));
    // The files must be readable for everybody, and the programs' temporary files end with `work`.
    process.umask(0o022);
    process.env["TMPDIR"] = work;
    console.log(`Building Ensemble ${manifest.version} from ${commit}. This takes some minutes`);
    await writeRelease({ ...options, commit, draft: target.draft, work, stop }).finally(() => {
      rmSync(work, { recursive: true, force: true, maxRetries: 10 });
    });
    target.publish();
  } catch (error) {
    target.discard();
    throw error;
  }
  console.log(`Wrote ${folder}:`);
  for (const name of listFiles(options.architectures)) {
    console.log(`${formatBytes(statSync(join(folder, name)).size).padStart(11)}  ${name}`);
  }
}

try {
  const options = readOptions(process.argv.slice(2), process.env["INIT_CWD"] ?? "");
  if (options === null) console.log(USAGE);
  else await release(options);
} catch (error) {
  // Refusals and errors of the file system have a code, and need no stack.
  const code = errnoOf(error);
  if (code === undefined) throw error;
  console.error(messageOf(error));
  process.exitCode ??= code === "usage" ? 2 : 1;
}
