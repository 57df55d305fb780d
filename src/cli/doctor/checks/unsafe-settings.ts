/** Finds settings that give up safety, and lines that do not do what they seem to do. */
import { CONFIG_KEYS } from "../../../config/index.ts";
import { error, given, subjectsOf, warning } from "../check.ts";
import type { Check, Outcome } from "../check.ts";
import type { Settings, Subject } from "../facts.ts";
import { isOn, propertiesOf } from "../settings.ts";

/** Warnings of the parser that a check reports in its own words. */
const JUDGED_ELSEWHERE =
  /: (ACCESS LISTS ARE OFF|THE LOG IS NOT SYNCED|with 2 voters)|purgeInterval: is 0/u;
/** Warnings about valid settings of ZooKeeper that Ensemble has no use for. */
const HARMLESS_ENDS = [
  ...CONFIG_KEYS.flatMap(({ support, reason }) =>
    support === "noEffect" ? `has no effect: ${reason ?? ""}` : [],
  ),
  "this server is not a Java program",
];

export const unsafeSettings: Check = {
  name: "unsafe-settings",
  good: "no setting gives up safety, and no key is misspelt",
  run: (facts) =>
    subjectsOf(facts).flatMap((subject) =>
      given(subject, propertiesOf(subject), (settings) => judge(subject, settings)),
    ),
};

function judge(subject: Subject, settings: Settings): Outcome[] {
  const outcomes: Outcome[] = [];
  const remove = (key: string): string => `Remove ${key}, and restart the server`;
  if (!isOn(settings, "forceSync")) {
    const problem = "forceSync=no: a power cut loses writes that were acknowledged";
    outcomes.push(error(subject, problem, remove("forceSync")));
  }
  if (isOn(settings, "skipACL")) {
    const problem = "skipACL=yes: every client may read and change every node";
    outcomes.push(error(subject, problem, remove("skipACL")));
  }
  if (isOn(settings, "snapshot.trust.empty")) {
    const problem = "snapshot.trust.empty=true: a server without its snapshots serves a part only";
    const cure = "Remove it once the server has a snapshot: only the upgrade from 3.4 needs it";
    outcomes.push(warning(subject, problem, cure));
  }
  for (const text of settings.warnings) {
    if (JUDGED_ELSEWHERE.test(text) || HARMLESS_ENDS.some((end) => text.endsWith(end))) continue;
    outcomes.push(warning(subject, text, "Correct or remove the setting, and restart the server"));
  }
  return outcomes;
}
