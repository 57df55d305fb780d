/** Writes a file of tenants that a member of 0.6.0 can load too. That grants no more. */
import type { Id } from "../../wire/index.ts";
import { formatLiteral } from "../syntax/literal-values.ts";
import { FORMAT_2, type FurtherLogin, type Tenancy, type Tenant } from "./tenants.ts";

/** Returns the text that `parseTenancy` reads as `tenancy`. */
export function formatTenancy({ closeRoot, tenants, copies = [] }: Tenancy): string {
  const lines = tenants.flatMap(({ logins = [], ...tenant }) => {
    const older = new Set(linesOf(inFormat1(tenant, logins.length > 0)));
    const newer = [tenant, ...logins].flatMap(linesOf).filter((line) => !older.has(line));
    return [...older, ...newer.map((line) => FORMAT_2 + line)];
  });
  const marks = copies.map(({ name, path }) => FORMAT_2 + formatLiteral(`${name}.copy`, path));
  return [`closeRoot=${closeRoot}`, ...lines, ...marks, ""].join("\n");
}

/** Returns a revision without the part after a `+`, which stands for the further logins. */
export function baseRevision(revision: string): string {
  return revision.split("+", 1)[0] ?? revision;
}

function inFormat1({ adoptCopy: _newer, ...tenant }: Tenant, hasLogins: boolean): Tenant {
  const { adopt, identities, revision } = tenant;
  return {
    ...tenant,
    // An adoption without the digest identities would lock their clients out.
    adopt: adopt && !identities.some(isDigest),
    ...(hasLogins && revision !== undefined && { revision: baseRevision(revision) }),
    identities: identities.filter((id) => !isDigest(id)),
  };
}

function isDigest({ scheme }: Id): boolean {
  return scheme === "digest";
}

function linesOf({ name, identities, ...fields }: Omit<Tenant, "logins"> | FurtherLogin): string[] {
  // The others have the same numbers in both formats.
  const ordered = identities.toSorted((a, b) => Number(isDigest(a)) - Number(isDigest(b)));
  return [
    ...Object.entries(fields).map(([key, value]) => formatLiteral(`${name}.${key}`, `${value}`)),
    ...ordered.map(({ scheme, id }, index) =>
      formatLiteral(`${name}.identity${index + 1}`, `${scheme}:${id}`),
    ),
  ];
}
