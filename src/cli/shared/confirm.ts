/** Confirms a destructive action. Only `--yes` or an answer at a terminal is consent. */
import { createInterface } from "node:readline";
import { EnsembleError } from "../../base/index.ts";
import type { CommandDeps } from "./output/command-deps.ts";

/** Shows a prompt, and returns the answer; null at the end of the input or after an interrupt. */
export type Ask = (prompt: string) => Promise<string | null>;

/** Where consent can come from. */
export interface Consent {
  /** Whether `--yes` is given. */
  readonly isGiven: boolean;
  /** Undefined without a terminal. */
  readonly ask: Ask | undefined;
}

interface Request {
  /** What the user consents to, without a final period. */
  readonly risk: string;
  readonly prompt: string;
  /** The answer that consents. @default y or yes */
  readonly expected?: string;
  /** The error message for any other answer. */
  readonly refusal: string;
}

/** Returns the consent of a command line. Input from a pipe or a file is never an answer. */
export function consentOf(
  { yes }: { readonly yes?: boolean },
  { stdin, stderr }: CommandDeps,
  signal?: AbortSignal,
): Consent {
  const ask: Ask = async (prompt) => {
    stderr.write(prompt);
    for await (const line of createInterface({ input: stdin, terminal: false, signal })) {
      return line;
    }
    return null;
  };
  return { isGiven: yes === true, ask: stdin.isTTY === true ? ask : undefined };
}

/** Fails as `confirm` would without a terminal, for a command that works before it asks. */
export function requireConsentSource({ isGiven, ask }: Consent, risk: string): void {
  if (isGiven || ask !== undefined) return;
  const advice = "There is no terminal for confirmation: to continue, add --yes";
  throw new EnsembleError("usage", `${risk}. ${advice}`);
}

/** @throws EnsembleError `usage` if nobody can be asked; `refused` if the answer is no consent. */
export async function confirm(consent: Consent, request: Request): Promise<void> {
  const { risk, prompt, expected, refusal } = request;
  requireConsentSource(consent, risk);
  if (consent.isGiven) return;
  const answer = (await consent.ask?.(prompt))?.trim() ?? "";
  const isYes = expected === undefined ? /^y(?:es)?$/iu.test(answer) : answer === expected;
  if (!isYes) throw new EnsembleError("refused", refusal);
}

/** Returns a request that shows the risk, and asks a yes-or-no question. */
export function yesOrNo(risk: string, question: string): Request {
  return { risk, prompt: `${risk}\n${question} [y/N] `, refusal: "Nothing was changed" };
}

/** Returns a request to type the name of the object at risk. */
export function byName(risk: string, kind: string, name: string): Request {
  const prompt = `Type the name of the ${kind} to continue: `;
  return { risk, prompt, expected: name, refusal: `Expected '${name}'` };
}
