/**
 * Restores that have failed permanently. They are `Refused` with a message that names spec fields,
 * and have no pod. They are retried only after the restore, its store or its key has changed.
 */
import { folderOf } from "../../backup/index.ts";
import { formatBytes } from "../../base/index.ts";
import { podSpecOf, templateOf, type KubeObject, type Manifest } from "../../kube/index.ts";
import type { RestoreSpec } from "../api/backup-schemas.ts";
import { CONSENT } from "../desired/backup-children.ts";
import { BACKUP_CONTAINER, STORE_LABEL } from "../desired/backup-pods.ts";
import { hashOf } from "../objects/applied-children.ts";
import { annotationsOf, isBeingDeleted, labelsOf } from "../objects/cluster-reader.ts";
import { readStatus, type Report } from "../objects/phase-status.ts";
import type { ResolvedTarget } from "./backup-context.ts";
import { readOwner } from "./backup-object.ts";
import { failureOf } from "./backup-pods.ts";
import { parseListing, type PodRefusal, type StoreListing } from "./store-listing.ts";

/** A restore, and what its pod is to read. */
export interface Attempt {
  readonly object: KubeObject;
  readonly store: ResolvedTarget["store"];
  /** Null if the pod chooses. */
  readonly archive: string | null;
  /** A digest of the Secret with the private key. */
  readonly keyDigest?: string | undefined;
}

/** Translates command-line flags in a message to spec fields. */
const TERMS: readonly (readonly [RegExp, string])[] = [
  [/\n[^\n]*--force[^\n]*/gu, ""],
  [/as --identity/gu, "in the Secret that spec.identitySecretName names"],
  [/--(zxid|before) (0x[0-9a-f]+)/gu, "spec.$1: '$2'"],
  [/--(zxid|before|time)\b/gu, "spec.$1"],
];

/** A message lists superseded archives only among the first so many. */
const LISTED_MAX = 10;

const LAPSED = "After spec.deadlineSeconds, a change of the store or the key causes no retry";

/** Whether this very attempt was refused before. */
export function isRefused(attempt: Attempt): boolean {
  const { phase, refusedFor } = readStatus(attempt.object);
  // Up to 0.3.0 the digest had no key, and an upgrade must not start a restore.
  const digests = [digestOf({ ...attempt, keyDigest: undefined }), digestOf(attempt)];
  return phase === "Refused" && digests.some((digest) => digest === refusedFor);
}

/** Returns the report that begins a new attempt after an edit of a refused restore; else null. */
export function reportEdit(restore: KubeObject, wallMs: number): Report | null {
  const { phase, observedGeneration, refusedFor } = readStatus(restore);
  const isEdited = observedGeneration !== (restore.metadata["generation"] ?? 0);
  if (phase !== "Refused" || refusedFor === undefined || !isEdited) return null;
  // The new attempt has a whole deadline, also if it is refused for a moment.
  const facts = { refusedTime: new Date(wallMs).toISOString() };
  return { phase: "Preparing", message: "The spec has changed", facts };
}

/**
 * Returns the message of a confirmed restore whose pod refused it more than a deadline ago; null
 * for any other. An edit of its store or a key rotation must not let it replace live data.
 */
export function describeLapse(restore: KubeObject, wallMs: number): string | null {
  const { phase, refusedFor, refusedTime = "", conditions } = readStatus(restore);
  const { ensembleUid, deadlineSeconds } = readOwner<RestoreSpec>(restore).spec;
  if (phase !== "Refused" || refusedFor === undefined || ensembleUid === undefined) return null;
  // Up to 0.5.0 there was no such time, and a wrong clock may have written it.
  const isRecent = Math.abs(wallMs - Date.parse(refusedTime)) <= deadlineSeconds * 1000;
  if (isRecent) return null;
  const message = conditions?.[0]?.message ?? "";
  return message.endsWith(LAPSED) ? message : `${message}\n${LAPSED}`;
}

/**
 * Whether a pod belongs to an earlier attempt, so that neither its data nor its refusal counts.
 *
 * @param deployment - the wanted one.
 */
export function isOutdated(pod: KubeObject | undefined, deployment: Manifest | undefined): boolean {
  if (pod === undefined) return false;
  if (isBeingDeleted(pod) && parseListing(failureOf(pod) ?? "") !== null) return true;
  const template = templateOf(deployment);
  const hasStore = labelsOf(pod.metadata)[STORE_LABEL] === template.metadata?.labels?.[STORE_LABEL];
  const hasConsent = annotationsOf(pod)[CONSENT] === template.metadata?.annotations?.[CONSENT];
  // A webhook may have wrapped the command.
  return !hasStore || !hasConsent || !argsOf(pod).includes(argsOf(template));
}

/** Returns null unless the pod has refused the attempt. */
export function findRefusal(
  attempt: Attempt,
  pod: KubeObject | undefined,
  wallMs: number,
): Report | null {
  const listing = parseListing(failureOf(pod) ?? "");
  if (listing?.refusal === undefined) return null;
  const { spec } = readOwner<RestoreSpec>(attempt.object);
  const { refusal } = listing;
  const lines = [
    ...(refusal.archive === null
      ? explainChoice(attempt, listing)
      : explainTarget(spec, refusal, listing)),
    ...(listing.warning === undefined ? [] : [listing.warning]),
    ...(spec.backup === undefined ? [] : ["For another target, replace spec.backup by spec.store"]),
  ];
  return refuse(attempt, lines, wallMs);
}

/** Returns the report that ends an attempt. */
export function refuse(attempt: Attempt, reasons: readonly string[], wallMs: number): Report {
  const { name, namespace = "" } = attempt.object.metadata;
  const lines = [
    ...reasons,
    `To retry, edit the spec: kubectl edit ensemblerestore/${name} -n ${namespace}`,
  ];
  const facts = { refusedFor: digestOf(attempt), refusedTime: new Date(wallMs).toISOString() };
  return { phase: "Refused", message: lines.join("\n"), facts };
}

function explainChoice(
  { store, archive }: Attempt,
  { archives, omitted, refusal }: StoreListing,
): string[] {
  if (refusal?.isChoice === true) return [`${refusal.message}:`, ...list(archives, omitted)];
  const subject = `EnsembleBackupStore ${store.name}`;
  if (archives.length === 0) return [`${subject} has no archive: check its location`];
  const isOneOfSeveral = archive === null || archives.some((one) => one.archive === `${archive}~1`);
  const unclear = archives.length > 1 ? "has several archives" : "has no archive of this Ensemble";
  const problem = isOneOfSeveral ? unclear : `has no archive ${archive}`;
  return [`${subject} ${problem}. Set spec.archive to one of these:`, ...list(archives, omitted)];
}

function explainTarget(
  { time = "" }: RestoreSpec,
  { archive, message }: PodRefusal,
  { archives, omitted }: StoreListing,
): string[] {
  const reason = TERMS.reduce((text, [words, term]) => text.replace(words, term), message);
  const others = archives.filter((one) => folderOf(one.archive) !== archive);
  const timeMs = Date.parse(time);
  const fitting = others.filter(({ ranges }) =>
    ranges.some(({ from, to }) => Date.parse(from) <= timeMs && timeMs <= Date.parse(to)),
  );
  if (fitting.length > 0) {
    return [reason, "For this time, set spec.archive to one of these:", ...list(fitting, 0)];
  }
  if (others.length === 0) return [reason];
  return [reason, "Other values for spec.archive:", ...list(others, omitted)];
}

function list(archives: StoreListing["archives"], omitted: number): string[] {
  const listed = archives.filter(({ latest }, index) => index < LISTED_MAX || latest === true);
  const lines = listed.map(({ archive, namespace, ensemble, ranges, sizeBytes = 0, ...one }) => {
    const facts = [formatBytes(sizeBytes), one.start, one.latest === false && "superseded"];
    const owner = ensemble === undefined ? "" : ` (${namespace ?? ""}/${ensemble})`;
    const times =
      ranges.map(({ from, to }) => `${from} to ${to}`).join(", ") || "nothing restorable";
    return `  ${archive}${owner}: ${times}; ${facts.filter(Boolean).join(", ")}`;
  });
  const more = archives.length - lines.length + omitted;
  return more === 0 ? lines : [...lines, `  and ${more} more: see the status of the store`];
}

function digestOf({ object, store, archive, keyDigest = "" }: Attempt): string {
  return hashOf([object.metadata["generation"], store.spec, archive]) + keyDigest;
}

function argsOf(pod: object): string {
  const { containers } = podSpecOf(pod);
  return containers.find(({ name }) => name === BACKUP_CONTAINER)?.args?.join(" ") ?? "";
}
