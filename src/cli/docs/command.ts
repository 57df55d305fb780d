/** The command line of `ensemble docs`: the manual of this version, without a network. */
import type { Command } from "commander";
import { addExamples } from "../shared/examples.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { addOutputOptions, type OutputFlags } from "../shared/output/output.ts";

/** Adds the command. Its action rejects with `EnsembleError`. */
export function registerDocs(program: Command, deps: CommandDeps): void {
  const command = program
    .command("docs")
    .description("print a page of the manual, or list all pages")
    .argument(
      "[page]",
      "the page's path or name; with #anchor, one section of it; or a word to find",
    );
  addOutputOptions(command).action(async (page: string | undefined, flags: OutputFlags) => {
    const { runDocs } = await import("./run.ts");
    runDocs(page, flags, deps);
  });
  addExamples(
    command,
    ["docs", "List the pages"],
    ["docs start/local", "Read the tutorial"],
    ["docs tools/doctor#voters", "Read one section"],
  );
}
