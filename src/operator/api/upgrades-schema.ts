/** The schemas of `spec.upgrades` and `status.upgrade`: when a new default image arrives. */
import { enumOf, flag, intRange, line, open, required, strictObject } from "./fields.ts";
import { optionalList, text, time, type Value } from "./fields.ts";

const WINDOW = strictObject("When an upgrade may start. One that has started continues.", {
  schedule: required(text("Cron schedule at which the window opens, such as '0 2 * * 6'.", 100)),
  timeZone: text("The time zone of the schedule; UTC by default.", 64),
  minutes: required(intRange("How long the window stays open.", [1, 10_080])),
});

/** `spec.upgrades`. It has no defaults, because an older operator refuses unknown fields. */
export const UPGRADES_SCHEMA = strictObject(
  "When the members get a new default image of the operator. Edits of the spec never wait.",
  {
    wave: intRange("Ensembles of lower waves are upgraded first; 0 by default.", [-100, 100]),
    window: WINDOW,
  },
);

/** `status.upgrade` */
export const UPGRADE_STATUS = open("The latest upgrade to a default image of the operator.", {
  to: required(line("The default image to upgrade to.")),
  // After a rollback, the previous operator refuses an Ensemble with a reason unknown to it.
  reason: required(
    enumOf("Its state, as in the condition Upgraded. A soak is AwaitsTurn with notBefore.", [
      ...(["Paused", "Hibernated", "Halted", "AwaitsWindow"] as const),
      ...(["AwaitsSpec", "AwaitsQuorum", "AwaitsTurn"] as const),
      ...(["Upgrading", "UpgradeFailed", "UpgradeStuck", "Upgraded"] as const),
    ]),
  ),
  waitsFor: line("The Ensemble (namespace/name) that it waits for."),
  notBefore: time("When the window that it waits for opens, or the soak ends."),
  from: line("The default image before; present once the upgrade has started."),
  reverts: line("The default image that it leaves, if it is a rollback that has started."),
  wasHealthy: flag("Whether the ensemble was healthy at the start. Only then do others wait."),
  readyTime: time("Since when all members have served with the new image."),
});

export const FORMER_IMAGES_MAX = 10;

/** `status.formerImages` */
export const FORMER_IMAGES = optionalList(
  "The default images before the one in effect, oldest first. A return to one is a rollback.",
  line("An image."),
  FORMER_IMAGES_MAX,
);

export type UpgradeStatus = Value<typeof UPGRADE_STATUS>;

/** The fields of the status that record an ensemble's place in an upgrade. */
export interface UpgradeRecord {
  readonly defaultImage: string;
  readonly formerImages?: readonly string[];
  readonly upgrade?: UpgradeStatus;
}
