/** The Secret that members mount: the file of their tenants, and the records that it comes from. */
import * as v from "valibot";
import { formatTenancy, type Tenant } from "../../config/index.ts";
import { SECRET, type KubeClient, type KubeObject, type Manifest } from "../../kube/index.ts";
import { buildChild, type Owner } from "../desired/child.ts";
import { TENANTS_ENTRY, memberTenantsName } from "../desired/tenancy.ts";
import { hashOf } from "../objects/applied-children.ts";
import { canonicalJson } from "../objects/canonical-json.ts";
import { tenantOf } from "../tenant-grants.ts";
import { LOGIN, type Login } from "./logins.ts";
import { entryOf, parseJson, putSecret } from "./secrets.ts";

const RECORDS_ENTRY = "records.json";

const RECORDS = v.object({ salt: v.string(), logins: v.record(v.string(), LOGIN) });

export interface Records {
  /** Anybody can read a revision. Without this, it does not help to guess a password. */
  readonly salt: string;
  /** By user name. */
  readonly logins: Readonly<Record<string, Login>>;
}

export function memberSecretOf(owner: Owner): Manifest {
  const name = memberTenantsName(owner.ensemble);
  const secret: object = buildChild(owner, {
    apiVersion: "v1",
    kind: SECRET.kind,
    name,
    content: {},
  });
  return secret as Manifest;
}

export function readRecords(secret: KubeObject | undefined): Records | undefined {
  return parseJson(RECORDS, entryOf(secret, RECORDS_ENTRY));
}

/** Returns the tenants that have both a grant and a login. */
export function tenantsOf({ ensemble }: Owner, { salt, logins }: Records): Tenant[] {
  return (ensemble.spec.tenancy?.tenants ?? []).map(tenantOf).flatMap((granted) => {
    const { password, previousPassword } = logins[granted.name] ?? {};
    if (password === undefined) return [];
    const tenant = { ...granted, password, ...(previousPassword && { previousPassword }) };
    return { ...tenant, revision: hashOf([salt, tenant]) };
  });
}

function textsOf(owner: Owner, records: Records): Record<string, string> {
  const { closeRoot = false } = owner.ensemble.spec.tenancy ?? {};
  const file = formatTenancy({ closeRoot, tenants: tenantsOf(owner, records) });
  return { [TENANTS_ENTRY]: file, [RECORDS_ENTRY]: canonicalJson(records) };
}

export function hasRecords(live: KubeObject | undefined, owner: Owner, records: Records): boolean {
  return Object.entries(textsOf(owner, records)).every(
    ([key, text]) => entryOf(live, key) === text,
  );
}

export function storeRecords(
  client: KubeClient,
  owner: Owner,
  records: Records,
  live: KubeObject | undefined,
): Promise<KubeObject> {
  return putSecret(client, memberSecretOf(owner), textsOf(owner, records), live);
}
