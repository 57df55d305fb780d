/** The type of a check, and the helpers with which checks word their results. */
import type { AlertName } from "../../health/index.ts";
import { UnavailableFact } from "./facts.ts";
import type { Facts, FileFacts, Known, ServerFacts, Subject } from "./facts.ts";

/** A pure function of the facts. It has passed if it returns nothing. */
export interface Check {
  /** Also the heading of its section in docs/tools/doctor.md. */
  readonly name: string;
  /** Completes "The check has passed: …". */
  readonly passMessage: string;
  readonly run: (facts: Facts) => Outcome[];
}

export type Outcome = Finding | NotChecked;

export interface Finding {
  readonly kind: "error" | "warning";
  /** Empty if it concerns the ensemble as a whole. */
  readonly servers: readonly string[];
  /** Sentences without the last full stop. */
  readonly problem: string;
  /** What to do. Scripts read it under this name. */
  readonly cure: string;
  /** The alert that watches the same thing. */
  readonly alert?: string;
  /** Set on a warning that recommends an optional feature, and does not fail `--strict`. */
  readonly isAdvice?: boolean;
}

/** A part of a check that lacks its facts. */
export interface NotChecked {
  readonly kind: "notChecked";
  readonly servers: readonly string[];
  readonly reason: string;
  readonly remedy: string;
}

type Named = Pick<Subject, "name"> | readonly Pick<Subject, "name">[];

export const NEEDS_ENSEMBLE = new UnavailableFact(
  "no running ensemble was specified",
  "list running servers with --server, and add --tls if they require it",
);

export function error(about: Named, problem: string, fix: string): Finding {
  return { kind: "error", servers: namesOf(about), problem, cure: fix };
}

export function warning(about: Named, problem: string, fix: string): Finding {
  return { kind: "warning", servers: namesOf(about), problem, cure: fix };
}

/** Tags findings with their alert, so that it is not reported twice. */
export function asAlert(alert: AlertName, outcomes: readonly Outcome[]): Outcome[] {
  return outcomes.map((one) => (one.kind === "notChecked" ? one : { ...one, alert }));
}

export function gap(about: Named, { reason, remedy }: UnavailableFact): NotChecked {
  return { kind: "notChecked", servers: namesOf(about), reason, remedy };
}

/** Evaluates a fact, or reports that it is missing. */
export function given<Fact>(
  about: Named,
  fact: Known<Fact>,
  evaluate: (fact: Fact) => Outcome[],
): Outcome[] {
  return fact instanceof UnavailableFact ? [gap(about, fact)] : evaluate(fact);
}

/** Returns a fact that only adds detail, or undefined. */
export function optional<Fact>(fact: Known<Fact>): Fact | undefined {
  return fact instanceof UnavailableFact ? undefined : fact;
}

export function subjectsOf({ file, servers }: Facts): (FileFacts | ServerFacts)[] {
  return file === null ? [...servers] : [file, ...servers];
}

/** Evaluates each running server, or reports that there is none. */
export function eachServer(facts: Facts, evaluate: (server: ServerFacts) => Outcome[]): Outcome[] {
  return facts.servers.length === 0 ? [gap([], NEEDS_ENSEMBLE)] : facts.servers.flatMap(evaluate);
}

function namesOf(about: Named): string[] {
  return [about].flat().map(({ name }) => name);
}
