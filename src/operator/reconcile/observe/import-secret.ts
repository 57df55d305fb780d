/**
 * Reads the operator's login for the servers of an imported ensemble. The user and password are in
 * a Secret that the spec names.
 */
import { TextError, decodeText } from "../../../base/index.ts";
import { KubeError, SECRET, type KubeClient } from "../../../kube/index.ts";
import type { Ensemble } from "../../api/index.ts";

/** The result of reading the Secret. */
export type ImportLogin =
  /** `user:password`. */
  | { readonly kind: "login"; readonly credentials: string }
  | { readonly kind: "problem"; readonly message: string };

/**
 * Returns the login; null if the spec names no Secret.
 *
 * @throws KubeError, except when the Secret does not exist.
 */
export async function readImportLogin(
  client: KubeClient,
  { metadata, spec }: Ensemble,
): Promise<ImportLogin | null> {
  const name = spec.bootstrap.import?.authSecretName;
  if (name === undefined) return null;
  const { namespace } = metadata;
  try {
    const secret = await client.get(SECRET, { namespace, name });
    const user = textOf(secret["data"], "username");
    const password = textOf(secret["data"], "password");
    if (user !== null && password !== null) {
      return { kind: "login", credentials: `${user}:${password}` };
    }
  } catch (error) {
    if (error instanceof TextError) {
      return { kind: "problem", message: `Secret ${namespace}/${name}: ${error.message}` };
    }
    if (!(error instanceof KubeError) || error.code !== "NOT_FOUND") throw error;
    return { kind: "problem", message: `Secret ${namespace}/${name} not found` };
  }
  return { kind: "problem", message: `Secret ${namespace}/${name} has no username and password` };
}

function textOf(data: unknown, key: string): string | null {
  const value = (data as Readonly<Record<string, unknown>> | undefined)?.[key];
  if (typeof value !== "string" || value === "") return null;
  return decodeText(Buffer.from(value, "base64"), key);
}
