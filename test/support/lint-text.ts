/** Applies the project's lint rules, except those that need types, to a text. */
import { copyFileSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { runCommand } from "./processes/run-command.ts";
import { temporaryFolder } from "./temporary-folder.ts";

const ROOT = join(import.meta.dirname, "../..");

interface Report {
  diagnostics: { code: string; labels: { span: { line: number } }[] }[];
}

/** @param path - where the text would be in the checkout, which decides the rules. */
export async function lintText(text: string, path: string) {
  const cwd = temporaryFolder();
  mkdirSync(dirname(join(cwd, path)), { recursive: true });
  writeFileSync(join(cwd, path), text);
  copyFileSync(join(ROOT, "oxlint.config.ts"), join(cwd, "oxlint.config.ts"));
  symlinkSync(join(ROOT, "node_modules"), join(cwd, "node_modules"));
  const args = ["node_modules/oxlint/bin/oxlint", "--format", "json", path];
  const { stdout } = await runCommand(process.execPath, args, { cwd, allowFailure: true });
  return (JSON.parse(stdout) as Report).diagnostics
    .map(({ code, labels }) => ({ rule: code, line: labels[0]!.span.line }))
    .sort((a, b) => a.line - b.line);
}
