/** The Secret that members mount: the file of their tenants, and the records that it comes from. */
import * as v from "valibot";
import { formatTenancy, tenantOfUser, type FurtherLogin, type Tenant } from "../../config/index.ts";
import { SECRET, type KubeObject } from "../../kube/index.ts";
import { NOT_IN_BACKUPS, buildChild } from "../desired/child.ts";
import type { KubeObject as Child, Labels, Owner } from "../desired/child.ts";
import { TENANTS_ENTRY, memberTenantsName } from "../desired/tenancy.ts";
import { HOLD, hasVerifiedData, withHold, type Hold } from "../move/holds.ts";
import { hashOf } from "../objects/applied-children.ts";
import { canonicalJson } from "../objects/canonical-json.ts";
import { tenantOf, userOf } from "../tenant-grants.ts";
import { FURTHER_LOGIN, LOGIN, type FurtherRecord, type Login } from "./logins.ts";
import { entryOf, parseJson } from "../objects/secrets.ts";

const RECORDS_ENTRY = "records.json";

/** `home` is the key of the ensemble that had the data. */
const COPY = v.object({ pathHash: v.string(), home: v.string() });

/**
 * The operator of 0.6.0 reads only format 1. So a later format only adds keys, has its number in
 * `extendedTo`, and an earlier operator drops what it does not know.
 */
const RECORDS = v.object({
  format: v.literal(1),
  extendedTo: v.exactOptional(v.number()),
  salt: v.string(),
  logins: v.record(v.string(), LOGIN),
  revoked: v.exactOptional(v.array(v.string())),
  further: v.optional(v.record(v.string(), FURTHER_LOGIN)),
  holds: v.optional(v.record(v.string(), HOLD)),
  copies: v.optional(v.record(v.string(), COPY)),
});

export interface Records {
  /** Anybody can read a revision. Without this, it does not help to guess a password. */
  readonly salt: string;
  /** By user name. */
  readonly logins: Readonly<Record<string, Login>>;
  /** Salted hashes of the passwords of removed grants and claims, oldest first. */
  readonly revoked?: readonly string[];
  /** The logins of `spec.logins`, by user name; undefined if there are none. Since format 2. */
  readonly further?: Readonly<Record<string, FurtherRecord>> | undefined;
  /** Of the tenants that are moving, by user name; undefined if there are none. Since format 2. */
  readonly holds?: Readonly<Record<string, Hold>> | undefined;
  /** The subtrees that moves have left, by user name; undefined without any. Since format 2. */
  readonly copies?: Readonly<Record<string, v.InferOutput<typeof COPY>>> | undefined;
}

export function memberSecretOf(owner: Owner): Child["metadata"] {
  const name = memberTenantsName(owner.ensemble);
  // A restored copy would revive passwords. The teams' Secrets have the current ones.
  const child = { apiVersion: "v1", kind: SECRET.kind, name, labels: NOT_IN_BACKUPS, content: {} };
  return buildChild(owner, child).metadata;
}

export function readRecords(secret: KubeObject | undefined): Records | undefined {
  return parseJson(RECORDS, entryOf(secret, RECORDS_ENTRY));
}

interface Recorded {
  readonly owner: Owner;
  readonly records: Records;
}

/** Returns the tenants that have both a grant and a login. */
export function tenantsOf({ owner, records }: Recorded): Tenant[] {
  const { salt, logins, further = {}, holds = {} } = records;
  const byTenant = Map.groupBy(Object.keys(further).sort(), tenantOfUser);
  return (owner.ensemble.spec.tenancy?.tenants ?? []).map(tenantOf).flatMap((granted) => {
    const { password, previousPassword } = logins[granted.name] ?? {};
    if (password === undefined) return [];
    const hold = holds[granted.name];
    const usual = { ...granted, password, ...(previousPassword && { previousPassword }) };
    const held = hold === undefined ? usual : withHold(usual, hold, salt);
    // The switch waits for the revision, and need not wait for the removal of the mark.
    const revision = hashOf([salt, held]);
    const adoptsCopy =
      hold?.role === "switching" && (granted.adopt || hasVerifiedData(hold, owner.ensemble.status));
    const tenant = adoptsCopy ? ({ ...held, adoptCopy: true } as const) : held;
    const more = byTenant.get(granted.name)?.map((user) => loginOf(user, further[user]!));
    if (more === undefined || hold?.role === "stopped") return { ...tenant, revision };
    return { ...tenant, logins: more, revision: `${revision}+${hashOf([salt, more])}` };
  });
}

function loginOf(
  name: string,
  { access, password, previousPassword }: FurtherRecord,
): FurtherLogin {
  return { name, access, identities: [], password, ...(previousPassword && { previousPassword }) };
}

export function textsOf(recorded: Recorded): Labels {
  const { closeRoot = false, tenants: grants = [] } = recorded.owner.ensemble.spec.tenancy ?? {};
  const { further, holds, copies } = recorded.records;
  const marked = grants
    .map((grant) => ({ name: userOf(grant), path: grant.path }))
    .filter(({ name }) => copies?.[name] !== undefined);
  const file = formatTenancy({ closeRoot, tenants: tenantsOf(recorded), copies: marked });
  const extendedTo = (further ?? holds ?? copies) && 2;
  return {
    [TENANTS_ENTRY]: file,
    [RECORDS_ENTRY]: canonicalJson({ ...recorded.records, format: 1, extendedTo }),
  };
}
