/**
 * Completes a partly typed line: command names, flags and paths. The ensemble has a short time to
 * list the paths, because pressing a key must not block the shell.
 */
import { assertDefined } from "../../base/index.ts";
import { describeCommands } from "./commands.ts";
import { jsonFlag } from "./shell-command.ts";
import type { ShellSession } from "./shell-session.ts";
import { markPath, quotePaths, splitUnfinished } from "./typed-path.ts";

const RESPONSE_TIMEOUT_MS = 300;

/** Returns the completions that fit, and the part of the line that they replace. */
export async function completeLine(
  session: ShellSession,
  line: string,
): Promise<[candidates: string[], part: string]> {
  const typedWords = splitUnfinished(line);
  const words = typedWords.map(({ text }) => text);
  const last = assertDefined(typedWords.at(-1), "An unfinished line has a last word");
  const part = last.typed;
  const fits = (candidate: string): boolean => candidate.startsWith(part);
  const commands = describeCommands();
  if (words.length === 1 || words[0] === "help") {
    return [commands.map(({ name }) => `${name} `).filter(fits), part];
  }
  const { flags = [], usage = "" } = commands.find(({ name }) => name === words[0]) ?? {};
  if (part.startsWith("-")) {
    return [[...flags, jsonFlag].map(({ name }) => `${name} `).filter(fits), part];
  }
  const valueName = flags.find(({ name }) => name === words.at(-2))?.value;
  if (valueName !== undefined) {
    const choices = valueName.includes("|") ? valueName.split("|") : [];
    return [choices.map((choice) => `${choice} `).filter(fits), part];
  }
  const isPath = last.text.startsWith("/") || /\b(?:path|source)\b/u.test(usage);
  if (!isPath || session.state !== "connected") return [[], part];
  const paths = await siblingPaths(session, last.text);
  const fitting = paths.filter((path) => path.startsWith(last.text));
  return [quotePaths(fitting, last), part];
}

/** Returns the children of the node that a partly typed path is in; none when it cannot be read. */
async function siblingPaths(session: ShellSession, part: string): Promise<string[]> {
  const start = part.slice(0, part.lastIndexOf("/") + 1);
  try {
    const signal = AbortSignal.timeout(RESPONSE_TIMEOUT_MS);
    const parent = session.resolve(start || ".", "/");
    const { children } = await session.client.getChildren(parent, { signal });
    return children.sort().map((name) => start + markPath(name));
  } catch {
    return [];
  }
}
