/**
 * Decides which subtrees of an ensemble are only copies that moves have left. The members mark them
 * in their data, and keep them closed if a restore or a new claim loses these records.
 */
import { keyOf } from "../../kube/index.ts";
import type { Grant } from "../api/tenancy-schema.ts";
import { copyOf } from "../move/plan-move.ts";
import { hashOf } from "../objects/applied-children.ts";
import type { Report } from "../objects/phase-status.ts";
import type { Claim } from "../objects/tenant-claims.ts";
import type { Records } from "./member-secret.ts";

interface Known {
  /** That of the ensemble. */
  readonly uid: string;
  /** The claims whose data is on another ensemble, by user name. */
  readonly awayOf: ReadonlyMap<string, Claim>;
  readonly holds: Records["holds"];
  readonly last: Records;
}

/** A subtree is a copy until a move switches to it, or its grant adopts it. */
export function planCopies(grants: ReadonlyMap<string, Grant>, known: Known): Records["copies"] {
  const copies = [...grants].flatMap(([user, { path, adopt }]) => {
    if (adopt === true || known.holds?.[user]?.role === "switching") return [];
    const claim = known.awayOf.get(user);
    if (claim?.status.copies?.includes(copyOf({ uid: known.uid, path })) === true)
      return [[user, { pathHash: hashOf(path), home: keyOf(claim.home) }] as const];
    const kept = known.last.copies?.[user];
    return kept !== undefined && kept.pathHash === hashOf(path) ? [[user, kept] as const] : [];
  });
  return copies.length === 0 ? undefined : Object.fromEntries(copies);
}

/** Returns the report on a claim that names an ensemble with a copy; otherwise undefined. */
export function reportOnCopy(claim: Claim, { copies }: Records): Report | undefined {
  const copy = copies?.[claim.user];
  return (
    copy && describeCopy(claim, `Create the claim again with ${copy.home}, which had the data`)
  );
}

export function describeCopy({ home }: Claim, advice: string): Report {
  const message =
    `Ensemble ${keyOf(home)} has only a stale or incomplete copy from a move. ${advice}. ` +
    "To use the copy instead, ask for adopt in the grant";
  return { phase: "MoveBlocked", message };
}
