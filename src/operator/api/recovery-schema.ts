/**
 * The schemas of a recovery from the loss of a quorum: the user's consent, and the operator's
 * record of it. The consent names the ensemble and the survivor's last transaction, so that it is
 * valid for one loss only. A recovered ensemble has another identity, and an ensemble that serves
 * has later transactions.
 */
import { ARCHIVE_ENDS } from "./backup-status.ts";
import {
  required,
  withDefault,
  open,
  strictObject,
  flag,
  int64,
  intRange,
  text,
  zxid,
  optionalList,
  keyedList,
} from "./fields.ts";

/** `spec.recovery` */
export const RECOVERY_SCHEMA = strictObject(
  "Recovers from permanent quorum loss, using one member's data. Valid once, for the ensemble " +
    "and transaction that it names. The Recovered condition reports any problem.",
  {
    survivor: required(
      intRange("The id of the member that still has its data; see status.members.", [1, 99]),
    ),
    ensembleUid: required(text("The ensemble that lost its quorum: status.ensembleUid.", 64)),
    zxid: required(
      zxid(
        "The survivor's last transaction in hexadecimal, as in status.members. Everything " +
          "acknowledged after it may be lost.",
      ),
    ),
    acceptDataLoss: withDefault(
      flag("Whether you accept the loss. If false, the operator only reports what may be lost."),
      false,
    ),
  },
);

/** `status.recovery` */
export const RECOVERY_STATUS = open(
  "The last recovery from quorum loss, restore from an archive, or start from copied volumes.",
  {
    survivor: required(int64("The id of the survivor.")),
    lostEnsembleUid: required(text("The identity that the ensemble had before.", 64)),
    earlierEnsembleUids: optionalList(
      "The identities that it had before earlier recoveries, the newest first.",
      text("An identity.", 64),
      50,
    ),
    zxid: required(text("The survivor's last transaction. Everything after it may be lost.", 18)),
    source: text("The URL of the restored data, if the ensemble was restored.", 1024),
    archiveEnds: ARCHIVE_ENDS,
    staged: open("Present if the voters switched to the archived data together.", {
      voters: required(optionalList("Their ids.", int64("A server id."), 99)),
      epoch: required(int64("The highest epoch before the restore.")),
    }),
    copiedFrom: open("Present if the ensemble began with copies of another's volumes.", {
      ensemble: required(text("The namespace and name of that Ensemble.", 320)),
      ensembleUid: required(text("Its identity.", 64)),
    }),
    others: keyedList(
      "The last known state of the others, by ascending id.",
      open("A member whose data was discarded.", {
        id: required(int64("Its server id.")),
        zxid: text("Its last known transaction; absent if unknown.", 18),
      }),
      198,
      "id",
    ),
  },
);

/** `status.staging` */
export const STAGING_STATUS = open(
  "The restored data that the voters stage on their volumes before they switch to it.",
  {
    ensembleUid: required(text("The ensemble's identity after the switch.", 64)),
    source: required(text("The URL to download it from.", 1024)),
    checksum: required(text("Its checksum.", 64)),
  },
);
