/**
 * Repeats the record of an ensemble's copies in an annotation of the `Ensemble`. A backup of the
 * namespace has the volumes with those copies, but not the members' Secret.
 */
import * as v from "valibot";
import type { KubeClient, KubeObject } from "../../kube/index.ts";
import { canonicalJson } from "../objects/canonical-json.ts";
import { annotationsOf } from "../objects/cluster-reader.ts";
import { ENSEMBLE, FIELD_MANAGER } from "../objects/resources.ts";
import { parseJson } from "../objects/secrets.ts";
import { COPIES, type Records } from "./member-secret.ts";

const COPIES_ANNOTATION = "ensemble.dev/tenant-copies";

const ANNOTATED = v.object({ format: v.literal(1), copies: COPIES });

export function readAnnotatedCopies(ensemble: KubeObject): Records["copies"] {
  return parseJson(ANNOTATED, annotationsOf(ensemble)[COPIES_ANNOTATION])?.copies;
}

/** Writes only a change. @throws KubeError */
export async function annotateCopies(
  client: KubeClient,
  ensemble: KubeObject,
  copies: Records["copies"],
): Promise<void> {
  const text = copies && canonicalJson({ format: 1, copies });
  if (text === annotationsOf(ensemble)[COPIES_ANNOTATION]) return;
  const { apiVersion, kind } = ensemble;
  const { name, namespace = "", uid } = ensemble.metadata;
  if (text === undefined) {
    // An apply would leave it if a restore has given it another field manager.
    const path = `/metadata/annotations/${COPIES_ANNOTATION.replace("/", "~1")}`;
    await client.patch(ENSEMBLE, { name, namespace, uid }, [{ op: "remove", path }]);
    return;
  }
  const metadata = { name, namespace, uid, annotations: { [COPIES_ANNOTATION]: text } };
  const options = { fieldManager: `${FIELD_MANAGER}/tenants`, force: true };
  await client.apply(ENSEMBLE, { apiVersion, kind, metadata }, options);
}
