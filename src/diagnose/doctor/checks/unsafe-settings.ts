/** Finds settings that give up safety, and lines that do not do what they seem to do. */
import { findUnsafeSettings, seriousWarnings, type WarningCode } from "../../../config/index.ts";
import { error, given, subjectsOf, warning, type Check, type Outcome } from "../check.ts";
import type { Settings, Subject } from "../facts.ts";
import { propertiesOf } from "../settings.ts";

/** Warnings of the parser that another check reports in its own words. */
const CHECKED_ELSEWHERE: readonly string[] = ["two_voters", "no_purge"] satisfies WarningCode[];

export const unsafeSettings: Check = {
  name: "unsafe-settings",
  passMessage: "no setting is unsafe, and no key is misspelt",
  run: (facts) =>
    subjectsOf(facts).flatMap((subject) =>
      given(subject, propertiesOf(subject), (settings) => evaluate(subject, settings)),
    ),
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
