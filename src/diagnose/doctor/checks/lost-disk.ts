/** Finds servers that would vote with an empty disk. */
import { releaseOf } from "../../../base/index.ts";
import { given, subjectsOf, warning, type Check, type Outcome } from "../check.ts";
import type { Facts, FileFacts, ServerFacts } from "../facts.ts";
import { isOn, propertiesOf, textOf } from "../settings.ts";

const PROBLEM = "A server that has lost its disk votes at once, which can lose acknowledged writes";
const FIX = "Start ZooKeeper with -Dzookeeper.db.autocreate=false";
const FIX_OF_OLD_RELEASE = "Upgrade it, or set ensemble.bootstrap=explicit";
/** Up to 0.6, an empty disk votes unless a setting forbids it. */
const OLD_RELEASE = /^0\.[0-6]\./u;

export const lostDisk: Check = {
  name: "lost-disk",
  passMessage: "no server votes with an empty disk",
  run: (facts) => subjectsOf(facts).flatMap((subject) => evaluate(subject, facts)),
};

function evaluate(subject: FileFacts | ServerFacts, { status }: Facts): Outcome[] {
  const isZooKeeper =
    "state" in subject && subject.state.kind === "answers" && !subject.state.isEnsemble;
  if (subject.members === null) return [];
  // A server that tells nothing may be ZooKeeper.
  if (!isZooKeeper) {
    const version = status?.members.find(({ name }) => name === subject.name)?.version ?? "";
    return given(subject, subject.settings, (settings) =>
      OLD_RELEASE.test(releaseOf(version) ?? "") &&
      isOn(settings, "db.autocreate") &&
      textOf(settings, "ensemble.bootstrap").toLowerCase() !== "explicit"
        ? [{ ...warning(subject, PROBLEM, FIX_OF_OLD_RELEASE), isAdvice: true }]
        : [],
    );
  }
  return given(subject, propertiesOf(subject), (settings) =>
    isOn(settings, "db.autocreate") ? [{ ...warning(subject, PROBLEM, FIX), isAdvice: true }] : [],
  );
}
