/**
 * The annotations by which claims tell a recreated `Ensemble` what their volumes hold. The status
 * disappears with its object, but the claims stay.
 */
import type { KubeObject } from "../../../kube/index.ts";
import { API_VERSION, ENSEMBLE_KIND, type Ensemble } from "../../api/ensemble.ts";
import { readFields } from "../../api/index.ts";
import { homeOf } from "../../desired/member-names.ts";
import { annotationsOf } from "../../objects/cluster-reader.ts";
import { ENSEMBLE_UID, FIRST_ID, HOME } from "../../objects/resources.ts";
import type { EnsembleAction } from "../../plan/ensemble-action.ts";
import type { ObservedClaim } from "../../plan/ensemble-observed.ts";
import { formatRecovery, readRecord } from "../../plan/record.ts";

/** The fields `ensembleUid` and `recovery` of the status, after a recovery or a restore. */
const RECOVERY = "ensemble.dev/recovery";

/** The field `accessDefaults` of the status. */
const ACCESS_DEFAULTS = "ensemble.dev/access-defaults";

/** The field `openForImport` of the status. */
const OPEN_FOR_IMPORT = "ensemble.dev/open-for-import";

type Marks = Pick<ObservedClaim, "ensembleUid" | "firstSid" | "renewal">;

export function readMarks(claim: KubeObject): Marks {
  const annotations = annotationsOf(claim);
  return {
    ensembleUid: annotations[ENSEMBLE_UID] ?? null,
    firstSid: Number(annotations[FIRST_ID] ?? 1),
    renewal: RECOVERY in annotations ? parseRenewal(annotations[RECOVERY] ?? "") : null,
  };
}

export function hasAccessMark(claim: KubeObject): boolean {
  return ACCESS_DEFAULTS in annotationsOf(claim);
}

export function hasImportMark(claim: KubeObject): boolean {
  return OPEN_FOR_IMPORT in annotationsOf(claim);
}

/** Whether the marks that describe the `Ensemble`, and not its data, are missing or another's. */
export function hasStaleMarks(claim: KubeObject, { metadata, status }: Ensemble): boolean {
  const isHome = annotationsOf(claim)[HOME] === homeOf(metadata);
  return (
    !isHome ||
    hasAccessMark(claim) !== (status?.accessDefaults === true) ||
    hasImportMark(claim) !== (status?.openForImport === true)
  );
}

export function formatMarks(
  { ensembleUid, firstSid, renewal }: Extract<EnsembleAction, { readonly kind: "markClaim" }>,
  { metadata, status }: Ensemble,
): Record<string, string> {
  const record = renewal && { ...renewal, recovery: formatRecovery(renewal.recovery, firstSid) };
  return {
    [HOME]: homeOf(metadata),
    ...(status?.accessDefaults === true && { [ACCESS_DEFAULTS]: "true" }),
    ...(status?.openForImport === true && { [OPEN_FOR_IMPORT]: "true" }),
    ...(ensembleUid === null ? {} : { [ENSEMBLE_UID]: ensembleUid }),
    ...(firstSid === 1 ? {} : { [FIRST_ID]: String(firstSid) }),
    ...(record === undefined ? {} : { [RECOVERY]: JSON.stringify(record) }),
  };
}

/** Returns null for a text that the operator has not written. It is then written again. */
function parseRenewal(text: string): NonNullable<Marks["renewal"]> | null {
  try {
    const status: unknown = JSON.parse(text);
    const object = {
      apiVersion: API_VERSION,
      kind: ENSEMBLE_KIND,
      metadata: { name: "a" },
      status,
    };
    const { ensembleUid, recovery } = readRecord(readFields({ ...object, spec: {} }, RECOVERY));
    return ensembleUid === null || recovery === null ? null : { ensembleUid, recovery };
  } catch {
    return null;
  }
}
