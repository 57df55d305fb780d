/** Finds the signs that an ensemble's objects are copies of those of another `Ensemble`. */
import { CLAIM, type KubeClient, type KubeObject } from "../../../kube/index.ts";
import type { Ensemble } from "../../api/index.ts";
import { memberIdOf, otherHomeOf, podName } from "../../desired/member-names.ts";
import type { CopySource } from "../../desired/member-orders.ts";
import { annotationsOf, isBeingDeleted } from "../../objects/cluster-reader.ts";
import { HOME } from "../../objects/resources.ts";
import type { ClonedClaim } from "../../plan/ensemble-observed.ts";
import { readMarks } from "./claim-marks.ts";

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

/** Returns the members' data claims that have a data source or a mark. No watch has bare ones. */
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
    const { dataSource, dataSourceRef } = (claim["spec"] ?? {}) as Readonly<
      Record<string, unknown>
    >;
    return (dataSource ?? dataSourceRef ?? readMarks(claim).ensembleUid) === null
      ? []
      : { name, sid };
  });
}
