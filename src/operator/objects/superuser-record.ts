/**
 * The record of the superuser's passwords. `NAME-admin-state` has it, and `NAME-admin` has a copy
 * without an unpublished password, so either Secret may be lost.
 */
import * as v from "valibot";
import type { KubeObject } from "../../kube/index.ts";
import type { Labels } from "../desired/child.ts";
import { loginSchema, type Login } from "../password-rotation.ts";
import { hashOf } from "./applied-children.ts";
import { canonicalJson } from "./canonical-json.ts";
import { entryOf, parseJson } from "./secrets.ts";

const ENTRY = "record.json";
const PASSWORD = v.pipe(v.string(), v.nonEmpty());
const RECORD = v.object({
  format: v.literal(1),
  first: PASSWORD,
  madeFor: v.optional(v.string()),
  login: loginSchema(PASSWORD),
});

export interface SuperuserRecord {
  /** See `OperatorPasswords`. */
  readonly first: string;
  /** The `namespace/name` of the ensemble that had these passwords first. Unknown from 0.6.0. */
  readonly madeFor?: string | undefined;
  readonly login: Login;
}

export function formatRecord(record: SuperuserRecord): Labels {
  return { [ENTRY]: canonicalJson({ ...record, format: 1 }) };
}

export function readStored(secret: KubeObject | undefined): SuperuserRecord | undefined {
  return parseJson(RECORD, entryOf(secret, ENTRY));
}

/** A Secret of 0.6.0 has only its password. */
export function readPublished(secret: KubeObject | undefined): SuperuserRecord | undefined {
  const password = entryOf(secret, "password");
  if (!password) return undefined;
  const record = readStored(secret);
  if (record?.login.password === password) return record;
  return { first: password, login: { uid: "", generation: 1, password } };
}

/** Returns a text that changes with the password in `NAME-admin`, and reveals nothing of it. */
export function loginIdOf(secret: KubeObject): string {
  const { first, login } = readPublished(secret) ?? {};
  const { uid } = secret.metadata;
  return first === login?.password ? uid : `${uid}/${hashOf([first, login?.password])}`;
}
