/** The runbook of an alert, with the steps and commands for the place where the ensemble runs. */
import type { Alert, Platform, Step } from "./alert.ts";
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
  /** Unless set, the runbook has the commands for both places. */
  readonly place?: Platform;
  /** Values of variables, by name. */
  readonly values?: Readonly<Record<string, string | undefined>>;
}

export function buildRunbook(alert: Alert, { place, values = {} }: RunbookContext = {}): Runbook {
  const { name, severity, condition, minutes, meaning, impact, pages } = alert;
  // The operator runs only on Kubernetes.
  const at = alert.source === "operator" ? undefined : place;
  const adapt = (steps: readonly Step[]): Step[] =>
    stepsAt(steps, at).map(({ text, machine = [], kubernetes = [] }) => ({
      text,
      machine: machine.map((command) => fillVariables(command, values)),
      kubernetes: kubernetes.map((command) => fillVariables(command, values)),
    }));
  const [diagnosis, mitigation] = [adapt(alert.diagnosis), adapt(alert.mitigation)];
  const variables = findVariables([...diagnosis, ...mitigation].flatMap(commandsOf));
  const facts = { name, severity, condition, minutes, meaning, impact };
  return { ...facts, variables, diagnosis, mitigation, pages };
}

/** Returns the steps that apply at a place, with only the commands for it. */
export function stepsAt(steps: readonly Step[], place: Platform | undefined): readonly Step[] {
  if (place === undefined) return steps;
  return steps
    .filter((step) => step[place] !== undefined || commandsOf(step).length === 0)
    .map((step) => ({ text: step.text, [place]: step[place] ?? [] }));
}

/** Returns the commands of a step for all places. */
export function commandsOf({ machine = [], kubernetes = [] }: Step): string[] {
  return [...machine, ...kubernetes];
}
