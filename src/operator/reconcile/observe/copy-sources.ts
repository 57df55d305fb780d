/** Finds the signs that an ensemble's objects are copies of those of another `Ensemble`. */
import { CLAIM, type KubeClient, type KubeObject } from "../../../kube/index.ts";
import type { Ensemble } from "../../api/index.ts";
import { memberIdOf, otherHomeOf, podName } from "../../desired/member-names.ts";
import type { CopySource } from "../../desired/member-orders.ts";
import { annotationsOf, isBeingDeleted } from "../../objects/cluster-reader.ts";
import { HOME } from "../../objects/resources.ts";
import type { ClonedClaim } from "../../plan/ensemble-observed.ts";
import { volumeNameOf } from "../children/kept-volumes.ts";
import { readMarks } from "./claim-marks.ts";

/** Kubernetes sets this annotation when it fills in a claim's `volumeName`. */
const BOUND_BY_CONTROLLER = "pv.kubernetes.io/bound-by-controller";

/** Returns the ensembles other than `home` that the objects were made for. */
export function findCopySources(
  home: string,
  claims: readonly KubeObject[],
  configMap: KubeObject | undefined,
): CopySource[] {
  const ofClaims = claims.map((claim) => {
    const marks = readMarks(claim);
    return [annotationsOf(claim)[HOME], (marks.renewal ?? marks).ensembleUid] as const;
  });
  // The claims of 0.2.0 do not name their Ensemble.
  const data = (configMap?.["data"] ?? {}) as Readonly<Record<string, string>>;
  const hosts = data["members"]?.match(/(?<==)[^:\n]+/gu) ?? [];
  const [, uid] = /^ensemble\.id=(.+)$/mu.exec(data["zoo.cfg"] ?? "") ?? [];
  return [...ofClaims, [otherHomeOf(hosts, home), uid] as const].flatMap(
    ([ensemble, ensembleUid]) =>
      ensemble && ensembleUid && ensemble !== home ? [{ ensemble, ensembleUid }] : [],
  );
}

/** Returns the members' data claims that ask for existing data. No watch has bare ones. */
export async function readClonedClaims(
  ensemble: Ensemble,
  client: KubeClient,
): Promise<ClonedClaim[]> {
  const { objects } = await client.list(CLAIM, { namespace: ensemble.metadata.namespace });
  return objects.flatMap((claim) => {
    const { name } = claim.metadata;
    const sid = memberIdOf(name);
    if (sid === null || name !== `data-${podName(ensemble, sid)}` || isBeingDeleted(claim))
      return [];
    const { dataSource, dataSourceRef } = specOf(claim);
    const isClone = (dataSource ?? dataSourceRef ?? readMarks(claim).ensembleUid) !== null;
    return isClone || isBoundByHand(claim) ? { name, sid, mayBeEmpty: !isClone } : [];
  });
}

/** Whether a user has chosen the claim's volume, as for one that was retained or restored. */
function isBoundByHand(claim: KubeObject): boolean {
  const isNamed = volumeNameOf(claim) !== "" && !(BOUND_BY_CONTROLLER in annotationsOf(claim));
  return isNamed || specOf(claim)["selector"] !== undefined;
}

function specOf(claim: KubeObject): Readonly<Record<string, unknown>> {
  return (claim["spec"] ?? {}) as Readonly<Record<string, unknown>>;
}
