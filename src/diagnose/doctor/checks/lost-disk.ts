/** Finds ZooKeeper servers that would vote with an empty disk. */
import { given, subjectsOf, warning, type Check, type Outcome } from "../check.ts";
import type { FileFacts, ServerFacts } from "../facts.ts";
import { isOn, propertiesOf } from "../settings.ts";

const PROBLEM = "A server that has lost its disk votes at once, which can lose acknowledged writes";
const FIX = "Start ZooKeeper with -Dzookeeper.db.autocreate=false";

export const lostDisk: Check = {
  name: "lost-disk",
  passMessage: "no server votes with an empty disk",
  run: (facts) => subjectsOf(facts).flatMap(evaluate),
};

function evaluate(subject: FileFacts | ServerFacts): Outcome[] {
  const isZooKeeper =
    "state" in subject && subject.state.kind === "answers" && !subject.state.isEnsemble;
  if (subject.members === null) return [];
  // A server that tells nothing may be ZooKeeper.
  if (!isZooKeeper) return given(subject, subject.settings, () => []);
  return given(subject, propertiesOf(subject), (settings) =>
    isOn(settings, "db.autocreate") ? [{ ...warning(subject, PROBLEM, FIX), isAdvice: true }] : [],
  );
}
