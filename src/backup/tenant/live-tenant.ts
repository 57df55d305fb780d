/**
 * A tenant as the servers enforce it. A restore writes as a superuser, whom no revocation stops. So
 * each of its transactions depends on the version of the rules that it has checked.
 */
import { isDeepStrictEqual } from "node:util";
import { MultiError, hasCode } from "../../client/index.ts";
import type { EnsembleClient, TransactionOp } from "../../client/index.ts";
import { retryRead } from "../../subtree/index.ts";
import { TENANCY_PATH, stateOfTenant } from "../../tree/index.ts";
import { BackupError } from "../backup-error.ts";
import { TenantError } from "./tenant-error.ts";

const NAMES_MAX = 10;

export type Rule = Parameters<typeof stateOfTenant>[0] & {
  readonly passwordHash?: string;
  readonly previousPasswordHash?: string;
};

export interface Rules {
  readonly tenants: readonly Rule[];
  readonly formerPaths: readonly Pick<Rule, "name" | "path">[];
  readonly copies?: readonly Pick<Rule, "name" | "path">[];
}

/** Reads the data of the znode with the rules. Undefined if it has none. */
export type DecodeRules = (data: Buffer | null) => Rules | undefined;

export interface LiveTenant {
  readonly rule: Rule;
  /** The transaction that has created its root. Only a superuser can delete that. */
  readonly rootZxid: bigint;
  readonly rulesVersion: number;
}

/** @throws TenantError `not-ready`; BackupError `usage`; ZkError. */
export async function readLiveTenant(
  client: EnsembleClient,
  name: string,
  decode: DecodeRules,
): Promise<LiveTenant> {
  if (client.chroot !== "")
    throw new BackupError("usage", `Expected --server without the chroot '${client.chroot}'`);
  await retryRead(() => client.sync());
  const record = await retryRead(() => client.getData(TENANCY_PATH)).catch((cause: unknown) => {
    if (hasCode(cause, "noNode")) return undefined;
    if (!hasCode(cause, "noAuth")) throw cause;
    const problem = "Cannot read the tenants' rules: log in as a superuser, with --auth-file";
    throw new BackupError("usage", problem, { cause });
  });
  const tenants = (record && decode(record.data)?.tenants) ?? [];
  const rule = tenants.find((one) => one.name === name);
  if (record === undefined || rule === undefined)
    throw new TenantError("not-ready", `The servers have no tenant ${name}${listed(tenants)}`);
  const root = await retryRead(() => client.getAcl(rule.path)).catch(unlessMissing);
  const state = stateOfTenant(rule, root?.acl);
  if (root === undefined || state !== "Ready")
    throw new TenantError("not-ready", `Tenant ${name} is ${state}: wait until it is Ready`);
  return { rule, rootZxid: root.stat.czxid, rulesVersion: record.stat.version };
}

function listed(tenants: readonly Rule[]): string {
  if (tenants.length === 0) return "";
  const names = tenants.map(({ name }) => name).sort();
  const more = names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : "";
  return `. They have ${names.slice(0, NAMES_MAX).join(", ")}${more}`;
}

/**
 * Returns a function that commits transactions for as long as the tenant is as it was.
 * It rejects with TenantError `changed` afterwards.
 */
export function fenceWrites(
  client: EnsembleClient,
  tenant: LiveTenant,
  decode: DecodeRules,
): (ops: readonly TransactionOp[]) => Promise<void> {
  const { name } = tenant.rule;
  let version = tenant.rulesVersion;
  return async (ops) => {
    for (;;) {
      try {
        await client.multi([{ type: "check", path: TENANCY_PATH, version }, ...ops]);
        return;
      } catch (error) {
        if (!(error instanceof MultiError) || error.failedIndex > 0) throw error;
        if (!hasCode(error, "badVersion", "noNode")) throw error;
      }
      // Most changes of the rules concern other tenants.
      const now = await readLiveTenant(client, name, decode);
      if (!isDeepStrictEqual({ ...now, rulesVersion: tenant.rulesVersion }, tenant))
        throw new TenantError("changed", `Tenant ${name} was changed during the restore`);
      version = now.rulesVersion;
    }
  };
}

export function unlessMissing(error: unknown): undefined {
  if (!hasCode(error, "noNode")) throw error;
  return undefined;
}
