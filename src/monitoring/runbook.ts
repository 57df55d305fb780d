/** The runbook of an alert, with the steps and commands for the place where the ensemble runs. */
import type { Alert, Platform, Step } from "./alert.ts";
import { PLATFORMS, commandsFor } from "./platforms.ts";
import { fillVariables, findVariables, type Variable } from "./variables.ts";

export interface Runbook extends Pick<
  Alert,
  "name" | "severity" | "condition" | "minutes" | "meaning" | "impact" | "pages"
> {
  /** The variables that the reader must set. */
  readonly variables: readonly Variable[];
  readonly diagnosis: readonly Step[];
  readonly mitigation: readonly Step[];
}

/** The known facts about the reader's ensemble. */
export interface RunbookContext {
  /** Unless set, the commands are for all platforms. `machine` excludes Kubernetes. */
  readonly place?: Platform;
  /** A platform whose commands are left out. */
  readonly without?: Platform;
  /** Values of variables, by name. */
  readonly values?: Readonly<Record<string, string | undefined>>;
}

export function buildRunbook(alert: Alert, context: RunbookContext = {}): Runbook {
  const { place, without, values = {} } = context;
  const { name, severity, condition, minutes, meaning, impact, pages } = alert;
  // The operator runs only on Kubernetes.
  const at = alert.source === "operator" ? undefined : place;
  const fill = (step: Step, one: Platform): string[] => {
    if (one === without) return [];
    const isShown = at === undefined || (at === "kubernetes") === (one === "kubernetes");
    return isShown ? commandsFor(step, one).map((line) => fillVariables(line, values)) : [];
  };
  const adapt = (steps: readonly Step[]): Step[] =>
    stepsAt(steps, at).map((step) => ({
      text: step.text,
      ...Object.fromEntries(PLATFORMS.map(([one]) => [one, fill(step, one)])),
    }));
  const diagnosis = adapt(alert.diagnosis);
  const mitigation = adapt(alert.mitigation);
  const variables = findVariables([...diagnosis, ...mitigation].flatMap(commandsOf));
  const facts = { name, severity, condition, minutes, meaning, impact };
  return { ...facts, variables, diagnosis, mitigation, pages };
}

/** Returns the steps that apply at a place. */
export function stepsAt(steps: readonly Step[], place: Platform | undefined): readonly Step[] {
  if (place === undefined) return steps;
  return steps.filter((step) => step[place] !== undefined || commandsOf(step).length === 0);
}

/** Returns the commands of a step for all places. */
export function commandsOf(step: Step): string[] {
  return PLATFORMS.flatMap(([place]) => commandsFor(step, place));
}
