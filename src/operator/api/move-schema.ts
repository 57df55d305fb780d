/** The fields of an `EnsembleTenant` that record where its data is, and its move. */
import { dnsLabel, enumOf, flag, int32, line, objectName, open } from "./fields.ts";
import { optionalList, required, text, time, type Rule, type Value } from "./fields.ts";

export const COPIES_MAX = 16;

const ensemble = (description: string) =>
  open(description, {
    namespace: required(objectName("Its namespace.")),
    name: required(objectName("Its name.")),
  });

const MOVE = open("Present during a move to another Ensemble.", {
  to: required(ensemble("The target.")),
  step: required(
    enumOf("The move can be taken back before Switching.", [
      "Waiting",
      "Preparing",
      "Copying",
      "Stopping",
      "Switching",
      "Switched",
    ]),
  ),
  since: required(time("When the step began.")),
  message: required(line("What it is waiting for.", 1024)),
  isBlocked: flag("True if somebody must act on that message."),
  attempt: dnsLabel("Identifies the attempt, with its Job and its passwords.", 8),
  route: text("A digest of the paths, identities, addresses and CAs that the attempt uses.", 64),
  verifiedUid: text("The target's status.ensembleUid when its copy was verified.", 64),
  failures: int32("The attempts that have failed."),
  failedStops: int32("Those of them that had stopped the clients."),
});

export const MOVE_STATUS = {
  ensemble: ensemble("The Ensemble that has the data. It follows spec.ensemble by a move."),
  move: MOVE,
  copies: optionalList(
    "The closed copies that moves have left behind, which a later move may overwrite.",
    text("The uid of an Ensemble, and a path.", 512),
    COPIES_MAX,
  ),
};

/** The operator of 0.6.0 would give the tenant an empty subtree. It records no `ensemble`. */
export const MOVE_RULE: Rule = {
  rule:
    "self.spec.ensemble == oldSelf.spec.ensemble || !has(oldSelf.status) || " +
    "has(oldSelf.status.ensemble) || !has(oldSelf.status.secretName)",
  message: "Expected spec.ensemble not to change until an upgraded operator sets status.ensemble",
};

export type Move = Value<typeof MOVE>;
