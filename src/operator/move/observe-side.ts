/** Reads what one ensemble of a move grants, has stored for its members, and enforces. */
import { parseTenancy } from "../../config/index.ts";
import { keyOf, type KubeClient, type KubeObject, type WorkRun } from "../../kube/index.ts";
import type { Move } from "../api/move-schema.ts";
import type { Owner } from "../desired/child.ts";
import { TENANTS_ENTRY } from "../desired/tenancy.ts";
import type { MemberAccess } from "../members/member-access.ts";
import { readSettings } from "../member-settings.ts";
import { hashOf } from "../objects/applied-children.ts";
import { FreshReader } from "../objects/cluster-reader.ts";
import { ENSEMBLE } from "../objects/resources.ts";
import { entryOf, readOwnSecret } from "../objects/secrets.ts";
import { isWatched, type Claim } from "../objects/tenant-claims.ts";
import { tenantOf, userOf } from "../tenant-grants.ts";
import { memberSecretOf, readRecords } from "../tenants/member-secret.ts";
import { ownerOf } from "../tenants/record-keeper.ts";
import { askMembers, mayServe, readCa } from "../tenants/served-tenants.ts";
import type { End } from "./copier-objects.ts";
import { findInForce, hasOldMembers, type Witness } from "./in-force.ts";
import type { NoSide, Side } from "./move-facts.ts";

export interface SideTools {
  readonly client: KubeClient;
  readonly members: Pick<MemberAccess, "readReports">;
  /** Empty for the whole cluster. */
  readonly namespaces: readonly string[];
}

export interface ObservedSide extends Side, End {
  /** The tenant's own password there. */
  readonly password: string;
}

/** A cache could hide a pod, or a change of the rules, so all of it comes from the API server. */
export async function observeSide(
  tools: SideTools,
  name: Move["to"],
  claim: Claim,
  run: WorkRun,
): Promise<ObservedSide | NoSide> {
  const reader = new FreshReader(tools.client);
  const key = keyOf(name);
  const isSeen = isWatched(name.namespace, tools.namespaces);
  const owner = ownerOf(isSeen ? await reader.get(ENSEMBLE, name) : undefined);
  const grant = owner?.ensemble.spec.tenancy?.tenants?.find((one) => userOf(one) === claim.user);
  // A team without a grant does not learn whether the ensemble exists.
  if (owner === null || grant === undefined) {
    const wanted = `a grant with the namespace ${claim.namespace} and the name ${claim.name}`;
    return { problem: `Ensemble ${key} must run under this operator, and have ${wanted}` };
  }
  const { path, acl, adopt, znodes = Infinity, bytes = Infinity } = tenantOf(grant);
  if (acl !== "Enforced")
    return { problem: `Clients without a login cannot be stopped. Set acl: Enforced on ${key}` };
  if (adopt) return { problem: `A copy would count as the data. Remove adopt on ${key}` };
  const { ensemble, uid } = owner;
  const { connectString, tlsConnectString, tls, ensembleUid } = ensemble.status ?? {};
  const needsCertificate = tlsConnectString !== undefined && tls?.clientAuthentication === "Need";
  if (needsCertificate && claim.spec.clientCertificateSecretName === undefined)
    return { problem: `${key} needs a client certificate. Set spec.clientCertificateSecretName` };
  const ca = await readCa(reader, owner);
  const secret = await readOwnSecret(reader, memberSecretOf(owner));
  const records = readRecords(secret);
  const address = tlsConnectString === undefined ? connectString : ca && tlsConnectString;
  if (records === undefined || !address)
    return { problem: `Ensemble ${key} has not published its address and its CA yet` };
  const { salt, logins, holds } = records;
  const server = address + path;
  return {
    ...{ key, uid, ensembleUid, path, quota: { znodes, bytes }, ensemble, server, ca, salt },
    digest: hashOf([uid, ensembleUid, server, ca, salt, claim.spec.clientCertificateSecretName]),
    sessionTimeoutMsMax: sessionTimeoutMsMaxOf(owner),
    hold: holds?.[claim.user],
    password: logins[claim.user]?.password ?? "",
    ...(await observeMembers({ ...tools, owner, secret }, claim, run)),
  };
}

function sessionTimeoutMsMaxOf({ ensemble }: Owner): number {
  const { maxSessionTimeout, tickTime } = readSettings(ensemble.spec.config);
  return [Number(maxSessionTimeout), 20 * Number(tickTime)].find((ms) => ms > 0) ?? 0;
}

async function observeMembers(
  tools: SideTools & { readonly owner: Owner; readonly secret: KubeObject | undefined },
  { user }: Claim,
  run: WorkRun,
): Promise<Pick<Side, "tenant" | "hasOldMembers">> {
  const { client, owner, secret } = tools;
  const ask = async (): Promise<Witness[]> => {
    const reader = new FreshReader(client);
    const members = await askMembers({ ...tools, reader }, owner.ensemble, run);
    return members.map((member) => ({ ...member, mayServe: mayServe(member) }));
  };
  const { tenants } = parseTenancy(entryOf(secret, TENANTS_ENTRY) ?? "", TENANTS_ENTRY);
  const stored = tenants.find(({ name }) => name === user);
  const first = await ask();
  const tenant = stored && (findInForce(stored, first) ?? findInForce(stored, await ask(), first));
  return { tenant, hasOldMembers: hasOldMembers(first) };
}
