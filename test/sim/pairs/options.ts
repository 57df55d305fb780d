/** The options that are compared on and off. A new option needs only its line in `OPTIONS`. */
import type { ClientOptions } from "../../../src/client/index.ts";
import type { ZooCfg } from "../../support/ensemble/member-layout.ts";

interface Settings {
  readonly server?: ZooCfg;
  readonly client?: ClientOptions;
}

/** Each server has these files. */
export const [KEY_FILE, PEM_FILE] = ["/conf/keys", "/conf/server.pem"];
export const [TENANTS_FILE, TENANTS] = ["/conf/tenants", "app.path=/app\napp.password=password\n"];

/** Low enough to throttle the workloads. */
const LIMITS = {
  "ensemble.limits.requestsPerSecond": 30,
  "ensemble.limits.bytesPerSecond": 200_000,
};
const TLS = {
  "client.portUnification": true,
  "ensemble.ssl.required": true,
  "ssl.keyStore.location": PEM_FILE,
  "ssl.clientAuth": "none",
};

export const OPTIONS = {
  exactlyOnce: { client: { exactlyOnce: true } },
  rateLimits: { server: LIMITS },
  memoryGuard: { server: { "ensemble.memoryGuard": true } },
  quotas: { server: { enforceQuota: true } },
  sessionKeys: { server: { "ensemble.session.keyFile": KEY_FILE } },
  tls: { server: TLS, client: { tls: {} } },
  encryption: { server: { "ensemble.encryption.keyFile": KEY_FILE } },
  aclInheritance: { server: { "ensemble.acl.inherit": "/app" } },
  tenancy: { server: { "ensemble.tenants.file": TENANTS_FILE } },
  clickhouse: { server: { "ensemble.clickhouse": true } },
  localSessions: { server: { localSessionsEnabled: true, localSessionsUpgradingEnabled: true } },
  clientWorkers: { server: { "ensemble.clientWorkers": 2 } },
  externalPort: { server: { "ensemble.externalPort": 2183 } },
} satisfies Record<string, Settings>;

/** Turns off what is on by default. The superuser sets the quotas. */
const OFF: ZooCfg = {
  "ensemble.memoryGuard": false,
  "DigestAuthenticationProvider.superDigest": "super:D/InIHSb7yEEbrWz8b9l71RjZJU=",
};

export type OptionName = keyof typeof OPTIONS;
export const OPTION_NAMES = Object.keys(OPTIONS) as OptionName[];

export function settingsOf(on: readonly OptionName[]): Required<Settings> {
  const all = { server: { ...OFF }, client: { exactlyOnce: false } };
  for (const name of on) {
    const { server, client }: Settings = OPTIONS[name];
    Object.assign(all.server, server);
    Object.assign(all.client, client);
  }
  return all;
}
