/**
 * `ensemble completion` prints a script for a shell. At each Tab, that script asks the hidden
 * command `__complete`, so it never needs to change. The answer has the format that kubectl expects
 * of a plugin: a line for each candidate, and a last line that tells the shell what else to do.
 */
import { Argument, type Command } from "commander";
import { addExamples } from "../shared/examples.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";

const SHELLS = ["bash", "zsh", "fish"] as const;

/** Adds `completion` and `__complete` to `program`. */
export function registerCompletion(program: Command, deps: CommandDeps): void {
  const command = program
    .command("completion")
    .description("print a shell completion script for commands, options and znodes")
    .addArgument(new Argument("<shell>", "your shell").choices(SHELLS))
    .action(async (shell: (typeof SHELLS)[number]) => {
      const { completionScripts } = await import("./scripts.ts");
      deps.stdout.write(completionScripts[shell]);
    });
  addExamples(
    command,
    ["completion bash > ~/.local/share/bash-completion/completions/ensemble", "For bash"],
    ['completion zsh > "${fpath[1]}/_ensemble"', "For zsh"],
    ["completion fish > ~/.config/fish/completions/ensemble.fish", "For fish"],
  );
  // The last word is the one that the user is typing.
  program
    .command("__complete", { hidden: true })
    .argument("[words...]")
    .action(async (words: string[]) => {
      const { runComplete } = await import("./run-complete.ts");
      await runComplete(program, words, deps);
    });
}
