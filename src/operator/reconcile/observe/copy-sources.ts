/** Finds the signs that an ensemble's objects are copies of those of another `Ensemble`. */
import type { KubeObject } from "../../../kube/index.ts";
import { otherHomeOf } from "../../desired/member-names.ts";
import type { CopySource } from "../../desired/member-orders.ts";
import { annotationsOf } from "../../objects/cluster-reader.ts";
import { HOME } from "../../objects/resources.ts";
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
