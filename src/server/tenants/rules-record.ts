/**
 * The tenants' rules in the tree (decision 0041). ZooKeeper and 0.6.0 store these znodes like any
 * other.
 *
 * - `/zookeeper/tenants`: the rules in force as gzipped JSON. Format 2 adds `logins` and `copies`.
 *   While tenants are switched off, it has the last rules with an empty `fileHash`, or is empty.
 * - `file-ID` below it: the `fileHash` of that voter's file; empty if it has no file.
 * - `session-ID.MARK` below it: an ephemeral znode for each login of a session.
 * - `restored-NAME` below it: that tenant's last finished restore, as `{"format":1,"id":ID}`.
 */
import { gunzipSync, gzipSync } from "node:zlib";
import * as v from "valibot";
import { LOGIN_ACCESS, closedCopies, findCopy } from "../../config/index.ts";
import type { FormerPath, LoginRule, TenancyRules, TenantRule } from "../../config/index.ts";
import { TENANCY_PATH, stateOfTenant, type DataTree, type ZNode } from "../../tree/index.ts";
import { Perms, isSameAcl, type Acl } from "../../wire/index.ts";

/** No client can set this ACL, on any server. So it proves that a server has made the record. */
export const RECORD_ACL: readonly Acl[] = [{ perms: Perms.all, id: { scheme: "super", id: "" } }];

/** The `fileHash` of a server without a file. */
export const NO_FILE = "";

const FORMAT = 2;
const JSON_BYTES_MAX = 64 * 1024 * 1024;

const text = v.string();
const limit = v.exactOptional(v.number());
const proofs = {
  ...{ passwordHash: v.exactOptional(text), previousPasswordHash: v.exactOptional(text) },
  identities: v.array(v.object({ scheme: text, id: text })),
};
const login = v.object({ name: text, access: v.picklist(LOGIN_ACCESS), ...proofs });
const record = v.object({
  format: v.picklist([1, FORMAT]),
  fileHash: text,
  closeRoot: v.boolean(),
  tenants: v.array(
    v.object({
      ...{ name: text, path: text, acl: v.picklist(["Enforced", "Open"]), adopt: v.boolean() },
      ...proofs,
      logins: v.exactOptional(v.array(login)),
      ...{ znodes: limit, bytes: limit, watches: limit, connections: limit },
      ...{ requestsPerSecond: limit, bytesPerSecond: limit },
      revision: v.exactOptional(text),
    }),
  ),
  formerPaths: v.array(
    v.object({ name: text, path: text, isRevoked: v.exactOptional(v.literal(true)) }),
  ),
  copies: v.exactOptional(
    v.array(v.object({ name: text, path: text, isClosed: v.exactOptional(v.literal(true)) })),
  ),
});

/** Returns the znode with the rules, unless it is missing or a client has made it. */
export function findRecord(tree: DataTree): ZNode | undefined {
  const node = tree.getNode(TENANCY_PATH);
  return node && isSameAcl(tree.aclOf(node), RECORD_ACL) ? node : undefined;
}

export function encodeRules(rules: TenancyRules | undefined): Buffer {
  return rules ? gzipSync(JSON.stringify({ format: FORMAT, ...rules })) : Buffer.alloc(0);
}

/** @throws Error if the data is in no known format. */
export function decodeRules(data: Buffer | null): TenancyRules | undefined {
  if (data === null || data.length === 0) return undefined;
  const json = gunzipSync(data, { maxOutputLength: JSON_BYTES_MAX }).toString("utf8");
  const { fileHash, closeRoot, tenants, formerPaths, copies } = v.parse(record, JSON.parse(json));
  return { fileHash, closeRoot, tenants, formerPaths, ...(copies && { copies }) };
}

/** Returns `next` with the paths that it leaves behind, and the earlier ones that still exist. */
export function succeed(
  before: TenancyRules | undefined,
  next: TenancyRules,
  tree: DataTree,
): TenancyRules {
  const keyOf = ({ name, path }: FormerPath): string => `${name}${path}`;
  const present = new Set(next.tenants.map(keyOf));
  const names = new Set(next.tenants.map(({ name }) => name));
  const earlier = before?.formerPaths.filter(({ path }) => tree.getNode(path) !== undefined) ?? [];
  const enforced = before?.tenants.filter(({ acl }) => acl === "Enforced") ?? [];
  const latest = enforced.map(({ name, path }): FormerPath => ({ name, path, isRevoked: true }));
  const formerPaths = [...earlier, ...latest]
    .filter((one) => !present.has(keyOf(one)))
    .map(({ name, path, isRevoked }): FormerPath => {
      return isRevoked && !names.has(name) ? { name, path, isRevoked } : { name, path };
    });
  return withCopies(before, { ...next, formerPaths }, tree);
}

/** A mark outlasts the file that has set it, until its subtree is adopted, or gone at an edit. */
function withCopies(
  before: TenancyRules | undefined,
  next: TenancyRules,
  tree: DataTree,
): TenancyRules {
  const closed = closedCopies(before, next).filter(({ path }) => tree.getNode(path) !== undefined);
  if (closed.length === 0) return next;
  const tenants = next.tenants.map((one) => (findCopy(closed, one) ? withCommonLogins(one) : one));
  return { ...next, tenants, copies: [...closed, ...(next.copies ?? [])] };
}

/** Returns `tenant` with only those logins that `other` has too. */
export function withCommonLogins(tenant: TenantRule, other?: TenantRule): TenantRule {
  const logins = tenant.logins?.map((login) => {
    const same = other?.logins?.find(({ name }) => name === login.name);
    return withCommonProofs(login, same);
  });
  return { ...withCommonProofs(tenant, other), ...(logins && { logins }) };
}

function withCommonProofs<Of extends TenantRule | LoginRule>(login: Of, other?: Of): Of {
  const common = (hash = ""): string =>
    hash === other?.passwordHash || hash === other?.previousPasswordHash ? hash : "";
  return {
    ...login,
    passwordHash: common(login.passwordHash),
    previousPasswordHash: common(login.previousPasswordHash),
    identities: login.identities.filter(({ scheme, id }) =>
      other?.identities.some((one) => one.scheme === scheme && one.id === id),
    ),
  };
}

/** Whether a subtree that these rules have closed is still closed. */
export function hasClosedSubtree({ tenants, formerPaths }: TenancyRules, tree: DataTree): boolean {
  return [...tenants, ...formerPaths].some(({ name, path }) => {
    const root = tree.getNode(path);
    const tenant = { name, path, acl: "Enforced", adopt: false } as const;
    return root !== undefined && stateOfTenant(tenant, tree.aclOf(root)) === "Ready";
  });
}

export function pathOfVote(sid: bigint): string {
  return `${TENANCY_PATH}/file-${sid}`;
}

const SESSION_PREFIX = `${TENANCY_PATH}/session-`;

export function pathOfMark(sessionId: bigint, mark: string): string {
  return `${SESSION_PREFIX}${BigInt.asUintN(64, sessionId).toString(16)}.${mark}`;
}

/** Returns the marks among these paths of ephemeral znodes. */
export function marksIn(paths: readonly string[]): string[] {
  const own = paths.filter((path) => path.startsWith(SESSION_PREFIX));
  return own.map((path) => path.slice(path.indexOf(".") + 1));
}
