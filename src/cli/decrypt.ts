/** `ensemble decrypt`: writes ZooKeeper's files for encrypted ones. Its code loads when it runs. */
import type { Command } from "commander";
import type { InspectDeps } from "./inspect.ts";
import type { DecryptFlags } from "./run-decrypt.ts";

/** Adds the command to `program`. */
export function registerDecrypt(program: Command, { print }: InspectDeps): void {
  program
    .command("decrypt")
    .description("write a plain copy of a server's encrypted files, which ZooKeeper can read")
    .argument("<source>", "dataDir of a stopped server; or one log or snapshot")
    .argument("<target>", "a dataDir without version-2; or a new file")
    .requiredOption("--key-file <file>", "the keys of the files")
    .option("--data-log-dir <folder>", "dataLogDir of the source, if it is another folder")
    .action(async (source: string, target: string, flags: DecryptFlags) => {
      const { runDecrypt } = await import("./run-decrypt.ts");
      await runDecrypt(source, target, flags, print);
    });
}
