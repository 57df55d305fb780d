/** `ensemble decrypt`: writes ZooKeeper's files for encrypted ones. Its code loads when it runs. */
import type { Command } from "commander";
import { addExamples } from "../shared/examples.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { Output, addOutputOptions } from "../shared/output/output.ts";
import type { DecryptFlags } from "./run.ts";

/** Adds the command to `program`. */
export function registerDecrypt(program: Command, deps: CommandDeps): void {
  const command = program
    .command("decrypt")
    .description("write a decrypted copy of a server's files, readable by ZooKeeper")
    .helpGroup("Backup:")
    .argument("<source>", "dataDir of a stopped server; or one log or snapshot")
    .argument("<target>", "a dataDir without version-2; or a new file")
    .requiredOption("--key-file <file>", "file with the decryption keys")
    .option("--data-log-dir <dir>", "dataLogDir of the source, if separate")
    .action(async (source: string, target: string, flags: DecryptFlags) => {
      const { runDecrypt } = await import("./run.ts");
      await runDecrypt(source, target, flags, new Output(flags, deps));
    });
  addExamples(addOutputOptions(command), [
    "decrypt /var/lib/ensemble /tmp/plain --key-file keys",
    "Copy all files of a stopped server",
  ]);
}
