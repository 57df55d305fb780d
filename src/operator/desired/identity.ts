/** The identities of an ensemble: the service account of its pods, and the operator's password. */
import type { Ensemble } from "../api/ensemble.ts";
import { buildChild, type KubeObject, type Labels, type Owner } from "./child.ts";

/** The user name of the operator at members. */
export const OPERATOR_USER = "operator";

/** Returns the Secret that publishes the operator's password to pods and people. */
export function buildAdminSecret(
  owner: Owner,
  password: string,
  more: Labels = {},
): KubeObject & { readonly data: Readonly<Record<string, string>> } {
  const encode = (text: string): string => Buffer.from(text, "utf8").toString("base64");
  const texts = Object.entries({ ...more, username: OPERATOR_USER, password });
  return buildChild(owner, {
    apiVersion: "v1",
    kind: "Secret",
    name: adminSecretName(owner.ensemble),
    content: {
      type: "kubernetes.io/basic-auth",
      data: Object.fromEntries(texts.map(([key, text]) => [key, encode(text)])),
    },
  });
}

export function adminSecretName({ metadata }: Ensemble): string {
  return `${metadata.name}-admin`;
}

/** The Secret that keeps the passwords while the published one is deleted or rotated. */
export function adminStateName({ metadata }: Ensemble): string {
  return `${metadata.name}-admin-state`;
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
