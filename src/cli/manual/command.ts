/** The command reference. Loaded lazily, because it imports all shell commands. */
import type { Command } from "commander";

/** Returns the page in Markdown. */
export async function describeProgram(program: Command): Promise<string> {
  const { formatCommandPage } = await import("./command-page.ts");
  return formatCommandPage(program);
}
