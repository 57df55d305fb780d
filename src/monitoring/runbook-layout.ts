/**
 * The order and the wording of a runbook's parts. Pages and the terminal show the same, each in its
 * own style.
 */
import type { Step } from "./alert.ts";
import { PLATFORMS } from "./platforms.ts";
import type { Runbook } from "./runbook.ts";

/** Turns each kind of part into lines. */
export interface RunbookStyle {
  heading(text: string): string[];
  /** @param marker - begins an item of a list, such as `1. `; empty for a paragraph. */
  text(text: string, marker: string): string[];
  /** @param indent - the width of the marker of the item that the commands belong to. */
  commands(lines: readonly string[], indent: number): string[];
  /** Returns the reference to a page of the manual. */
  page(name: string): string;
}

/** Returns the lines of a runbook after its title. */
export function layOutRunbook(runbook: Runbook, style: RunbookStyle): string[] {
  const { severity, diagnosis, mitigation, variables } = runbook;
  const steps = [...diagnosis, ...mitigation];
  // An interactive zsh runs a comment as a command. The semicolon lets it set the variable anyway.
  const settings = variables.map(
    ({ name, example, meaning }) => `${name}=${example};  # ${meaning}`,
  );
  const setUp = [style.text("Set your platform's variables.", ""), style.commands(settings, 0)];
  const places = PLATFORMS.filter(([place]) =>
    steps.some((step) => (step[place] ?? []).length > 0),
  );
  const item = (step: Step, marker: string): string[][] => [
    style.text(step.text, marker),
    ...places.flatMap(([place, title]) => {
      const lines = step[place] ?? [];
      const titles = places.length > 1 ? [`# ${title}`] : [];
      return lines.length === 0 ? [] : [style.commands([...titles, ...lines], marker.length)];
    }),
  ];
  const blocks = [
    style.text(`Severity: ${severity}. Fires ${formatDelay(runbook.minutes)}.`, ""),
    style.heading("Meaning"),
    style.text(runbook.meaning, ""),
    style.heading("Impact"),
    style.text(runbook.impact, ""),
    style.heading("Diagnosis"),
    ...(variables.length === 0 ? [] : setUp),
    ...diagnosis.flatMap((step, index) => item(step, `${index + 1}. `)),
    style.heading("Mitigation"),
    ...(mitigation.length > 1 ? [style.text("Take the steps that apply.", "")] : []),
    ...mitigation.flatMap((step) => item(step, "- ")),
    style.text(`More: ${runbook.pages.map((name) => style.page(name)).join(", ")}`, ""),
  ];
  return blocks.flatMap((block) => ["", ...block]);
}

function formatDelay(minutes: number): string {
  if (minutes === 0) return "immediately";
  return `after ${minutes} ${minutes === 1 ? "minute" : "minutes"}`;
}

/** Breaks a paragraph or an item into lines of at most `width` characters. */
export function wrapText(text: string, marker: string, width: number): string[] {
  const lines: string[] = [];
  // Code in backticks stays on one line.
  for (const word of text.match(/(?:`[^`]*`|\S)+/gu) ?? []) {
    const last = lines.at(-1);
    if (last === undefined) lines.push(marker + word);
    else if (last.length + 1 + word.length <= width) lines[lines.length - 1] = `${last} ${word}`;
    else lines.push(" ".repeat(marker.length) + word);
  }
  return lines;
}
