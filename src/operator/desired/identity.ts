/** The identities of an ensemble: the service account of its pods, and the operator's password. */
import type { Ensemble } from "../api/ensemble.ts";
import { buildChild, type KubeObject, type Owner } from "./child.ts";

/** The user name of the operator at members. */
export const OPERATOR_USER = "operator";

/**
 * Returns the Secret with the operator's password. It is created once, with a new password, and
 * never changed. If somebody deletes it, the operator creates another one after its next start,
 * which restarts all members.
 */
export function buildAdminSecret(
  owner: Owner,
  password: string,
): KubeObject & { readonly data: Readonly<Record<string, string>> } {
  const encode = (text: string): string => Buffer.from(text, "utf8").toString("base64");
  return buildChild(owner, {
    apiVersion: "v1",
    kind: "Secret",
    name: adminSecretName(owner.ensemble),
    content: {
      type: "kubernetes.io/basic-auth",
      immutable: true,
      data: { username: encode(OPERATOR_USER), password: encode(password) },
    },
  });
}

export function adminSecretName({ metadata }: Ensemble): string {
  return `${metadata.name}-admin`;
}

/** Returns the pods' service account, without permissions; null if the spec names another. */
export function buildServiceAccount(owner: Owner): KubeObject | null {
  if (owner.ensemble.spec.podTemplate.serviceAccountName !== undefined) return null;
  return buildChild(owner, {
    apiVersion: "v1",
    kind: "ServiceAccount",
    name: serviceAccountName(owner.ensemble),
    content: { automountServiceAccountToken: false },
  });
}

/** Returns the name of the pods' service account. */
export function serviceAccountName({ metadata, spec }: Ensemble): string {
  return spec.podTemplate.serviceAccountName ?? metadata.name;
}
