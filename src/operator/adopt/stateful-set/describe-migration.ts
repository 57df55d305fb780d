/** Describes what each migration step changes, and how to roll it back. */
import { aliasNames, SUCCESSOR, type Aliases } from "../../desired/aliases.ts";
import { MIGRATION_RECORD, type Migration } from "./migration-record.ts";
import { loginName } from "./own-objects.ts";

export interface DescribedStep {
  readonly change: string;
  readonly wayBack: string;
}

export function describeMigration(set: string, move: Migration): DescribedStep[] {
  const { name, variables, replicas } = move;
  const services = aliasNames(move.spec["service"] as Aliases).join(", ");
  const helpers = [
    ...Object.keys(move.policies).map((policy) => `NetworkPolicy ${policy}`),
    ...(variables.length > 0 ? [`Secret ${loginName(move)}`] : []),
  ].join(", ");
  const restart =
    replicas === 1
      ? "Restart its pod, which causes downtime"
      : "Restart its pods one by one, the leader last";
  const names = variables.map((one) => one.name).join(", ");
  const preparing = {
    change: `Set the OnDelete strategy and ${names} on ${set}. ${restart}.`,
    wayBack: "--cancel restores both, and restarts the pods again.",
  };
  return [
    {
      change: `Annotate ${set} with ${MIGRATION_RECORD}. Create the Ensemble ${name}, ${helpers}.`,
      wayBack: "--cancel removes them.",
    },
    {
      change: `Annotate the Services ${services} with ${SUCCESSOR}.`,
      wayBack: "--cancel removes the annotation.",
    },
    ...(variables.length > 0 ? [preparing] : []),
    {
      change: "The members replicate all data as non-voters. --join-only stops here.",
      wayBack: "--cancel deletes the members and their volumes.",
    },
    {
      change: `The members become the voters. The Ensemble takes over the Services ${services}.`,
      wayBack: "manual only. See 'ensemble docs kubernetes/adopt#the-way-back'.",
    },
    {
      change: `Scale ${set} to 0 and restore its template. Delete ${helpers}.`,
      wayBack: "the old volumes are kept, with the data up to this point.",
    },
  ];
}
