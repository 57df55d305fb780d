/** Describes how far an import has come, for the condition Imported. */
import type { ReasonOf } from "../api/conditions.ts";
import { hasQuorum, isCommitted, nameMembers, type EnsembleView } from "./ensemble-view.ts";
import {
  describeTakenIds,
  firstFreeSid,
  hasFreeIds,
  importedMembers,
  nameServers,
  missingMembers,
} from "./import.ts";

/** The reason and message of the condition Imported. */
export interface ImportFact {
  readonly reason: ReasonOf<"Imported">;
  readonly message: string;
}

/** Returns the fact; null for an ensemble that did not start with an import. */
export function describeImport(view: EnsembleView): ImportFact | null {
  const { wanted, observed } = view;
  const { phase, imported } = observed.recorded;
  if (phase === null) return wanted.import === null ? null : describeBeginning(view);
  if (imported.length === 0) return null;
  const servers = nameServers(imported);
  if (phase !== "Importing") {
    const message = `Old ${servers} left the ensemble: stop them when no client needs them`;
    return { reason: "OldServersMayGo", message };
  }
  const { committed } = observed;
  if (committed === null || !hasQuorum(view)) {
    const message = `Cannot reach a quorum of the members and old ${servers}`;
    return { reason: "NoQuorum", message };
  }
  const joining = missingMembers(view).filter((sid) => !isCommitted(committed, sid));
  if (joining.length > 0) {
    return { reason: "Joining", message: `${nameMembers(view, joining)} must join old ${servers}` };
  }
  if (wanted.import?.takesOver !== true) {
    const message = `The members and old ${servers} are one ensemble`;
    return { reason: "Joined", message };
  }
  const staying = imported.filter(({ sid }) => importedMembers(view).includes(sid));
  const message =
    staying.length === 0
      ? "The old servers are no longer members"
      : `Old ${nameServers(staying)} must leave the ensemble`;
  return { reason: "TakingOver", message };
}

function describeBeginning({ wanted, observed }: EnsembleView): ImportFact {
  const { importable } = observed;
  if (importable?.kind === "problem") {
    const { reason, message } = importable;
    return { reason, message };
  }
  if (importable === null) return { reason: "Joining", message: "The import has not started" };
  if (!hasFreeIds(firstFreeSid(importable.servers), wanted.replicas)) {
    return { reason: "IdsTaken", message: describeTakenIds(importable.servers) };
  }
  return {
    reason: "Joining",
    message: `Members will join old ${nameServers(importable.servers)}`,
  };
}
