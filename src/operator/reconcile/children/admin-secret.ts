/**
 * The operator's own password for each ensemble. It is created once and kept in a Secret in the
 * ensemble's namespace. The operator reads that Secret by name only.
 */
import { randomBytes } from "node:crypto";
import { KubeError, SECRET, type KubeClient, type KubeObject } from "../../../kube/index.ts";
import { adminSecretName, buildAdminSecret } from "../../desired/identity.ts";
import type { Owner } from "../../desired/index.ts";
import { assertOurs, isOurs } from "../../objects/child-writer.ts";
import { OperatorError } from "../../operator-error.ts";

const PASSWORD_BYTES = 24;

/**
 * Returns the password; null if this ensemble has none and none may be created. A Secret that was
 * left behind without an owner is used as it is, because the operator may not change Secrets.
 *
 * @throws KubeError; OperatorError INVALID_OBJECT when the Secret has no password, and what
 * `assertOurs()` throws.
 */
export async function readAdminPassword(
  client: KubeClient,
  owner: Owner,
  { mayCreate }: { readonly mayCreate: boolean },
): Promise<string | null> {
  const { ensemble } = owner;
  const { namespace } = ensemble.metadata;
  try {
    const name = adminSecretName(ensemble);
    const secret = await client.get(SECRET, { namespace, name });
    if (!mayCreate && !isOurs(secret, owner)) return null;
    assertOurs(secret, owner);
    return passwordOf(secret);
  } catch (error) {
    if (!(error instanceof KubeError) || error.code !== "NOT_FOUND") throw error;
  }
  if (!mayCreate) return null;
  const password = randomBytes(PASSWORD_BYTES).toString("base64url");
  const { metadata, ...rest } = buildAdminSecret(owner, password);
  try {
    return passwordOf(await client.create(SECRET, { ...rest, metadata: { ...metadata } }));
  } catch (error) {
    if (!(error instanceof KubeError) || !error.isRefusal) throw error;
    throw new OperatorError("OBJECT_REFUSED", error.said, error);
  }
}

function passwordOf(secret: KubeObject): string {
  const { name, namespace } = secret.metadata;
  const data = secret["data"] as Readonly<Record<string, unknown>> | undefined;
  const password = data?.["password"];
  if (typeof password === "string" && password !== "") {
    return Buffer.from(password, "base64").toString("utf8");
  }
  throw new OperatorError("INVALID_OBJECT", `Secret ${String(namespace)}/${name} has no password`);
}
