/** Keys about the limits of each identity. ZooKeeper has none of them. */
import type { ConfigKey } from "./config-key.ts";

export const TENANTS_KEY = "ensemble.tenants.file";

function limit<Name extends string>(name: Name, what: string) {
  return {
    name: `ensemble.limits.${name}`,
    kind: "integer",
    default: "0",
    min: 0,
    live: "identityLimits",
    doc: `${what} allowed per identity on each server; 0 is unlimited.`,
  } as const;
}

export const IDENTITY_LIMIT_KEYS = [
  limit("requestsPerSecond", "Requests per second"),
  limit("bytesPerSecond", "Bytes per second, in and out,"),
  limit("watches", "Watches, and separately change feeds,"),
  limit("connections", "Connections"),
  {
    name: "ensemble.limits.*",
    // If it were `text`, the chart would require quoted limits.
    kind: "integer",
    default: null,
    live: "identityLimits",
    doc: "[Rules](../security/limits.md#rules) that override the limits for `<rule>.identity`.",
  },
  {
    name: TENANTS_KEY,
    kind: "text",
    default: null,
    doc: "The file of [tenants](../security/teams.md). A reload applies changes of its content.",
  },
] as const satisfies readonly ConfigKey[];
