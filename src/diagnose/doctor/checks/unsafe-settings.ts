/** Finds settings that give up safety, and lines that do not do what they seem to do. */
import { findUnsafeSettings, seriousWarnings, type WarningCode } from "../../../config/index.ts";
import { error, given, optional, subjectsOf, warning, type Check, type Outcome } from "../check.ts";
import type { FileFacts, ServerFacts, Settings, Subject } from "../facts.ts";
import { propertiesOf, textOf } from "../settings.ts";

/** Warnings of the parser that another check reports in its own words. */
const CHECKED_ELSEWHERE: readonly string[] = ["two_voters", "no_purge"] satisfies WarningCode[];

export const unsafeSettings: Check = {
  name: "unsafe-settings",
  passMessage: "no setting is unsafe, and no key is misspelt",
  run: (facts) =>
    subjectsOf(facts).flatMap((subject) => [
      ...given(subject, propertiesOf(subject), (settings) => evaluate(subject, settings)),
      ...adviseOnDisks(subject),
    ]),
};

function evaluate(subject: Subject, { texts, warnings }: Settings): Outcome[] {
  const correct = "Correct or remove the setting, and restart the server";
  const move = "Move the setting to where ZooKeeper reads it, and restart the server";
  return [
    ...findUnsafeSettings(texts).map(({ key, value, isGrave, risk, fix }) =>
      (isGrave ? error : warning)(subject, `${key}=${value}: ${risk}`, fix),
    ),
    ...seriousWarnings(warnings)
      .filter(({ code }) => !CHECKED_ELSEWHERE.includes(code))
      .map(({ code, message }) => ({
        ...warning(subject, message, code === "zookeeper_differs" ? move : correct),
        ...(code === "empty_value" && { isAdvice: true }),
      })),
  ];
}

/** The durability guarantee assumes that an empty disk does not vote. ZooKeeper has no such key. */
function adviseOnDisks(subject: FileFacts | ServerFacts): Outcome[] {
  const settings = optional(subject.settings);
  const isEnsemble =
    !("state" in subject) || (subject.state.kind === "answers" && subject.state.isEnsemble);
  if (!isEnsemble || !optional(subject.members) || settings === undefined) return [];
  if (textOf(settings, "ensemble.bootstrap").toLowerCase() === "explicit") return [];
  const problem =
    "A server that has lost its disk votes at once, which can lose acknowledged writes";
  const fix = "On Ensemble, set ensemble.bootstrap=explicit: see 'ensemble docs operate/machines'";
  return [{ ...warning(subject, problem, fix), isAdvice: true }];
}
