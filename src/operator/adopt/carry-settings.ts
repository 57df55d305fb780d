/** Chooses the settings of the old servers that the Ensemble gets, and explains the others. */
import { HIDDEN } from "../../base/index.ts";
import { isSecretSetting, findSettingProblems } from "../../config/index.ts";
import { findConfigKey } from "../../config/keys/index.ts";
import { findKeyProblems, isOperatorKey } from "../api/member-keys.ts";
import { requiredSchemesOf } from "../login-settings.ts";
import { mergeSettings } from "../member-settings.ts";
import { finding, type Finding } from "./finding.ts";
import type { Settings } from "./read-old-server.ts";

const WORDS = "4lw.commands.whitelist";
const PURGE = "autopurge.purgeInterval";

const TLS_KEY = /^(?:ssl\.|secureClientPort|(?:client\.)?portUnification$|sslQuorum$)/u;
/** The operator decides these, and the old values have no meaning for pods. */
const HOST_SPECIFIC_KEY = /^(?:admin\.|metricsProvider\.|reconfigEnabled$|version$|electionAlg$)/u;

const BLOCKERS = new Map<string, readonly [problem: string, fix: string]>([
  [
    "sslQuorum",
    [
      "The old servers use quorum TLS, which members do not support during an import",
      "Disable it with rolling restarts, using portUnification=true meanwhile. Set spec.tls later.",
    ],
  ],
  ...["quorum.auth.serverRequireSasl", "quorum.auth.learnerRequireSasl"].map((key) => {
    const problem =
      "The old servers require quorum SASL, which members do not support during an import";
    return [key, [problem, "Set it to false, and do a rolling restart."]] as const;
  }),
]);

export interface Carried {
  readonly config: Record<string, string>;
  readonly findings: Finding[];
}

export function carrySettings(old: Settings): Carried {
  const config: Record<string, string> = {};
  const findings: Finding[] = [];
  const defaults = mergeSettings({}, {});
  for (const [key, value] of [...old].sort(([a], [b]) => (a < b ? -1 : 1))) {
    const verdict = evaluate(key, value);
    if (verdict === "carry" && defaults[key] !== value) config[key] = value;
    if (typeof verdict === "string") continue;
    if (!findings.some(({ about }) => about === verdict.about)) findings.push(verdict);
  }
  if (config[WORDS] !== undefined && !config[WORDS].includes("*")) {
    const words = `${defaults[WORDS] ?? ""},${config[WORDS]}`.split(",").map((one) => one.trim());
    config[WORDS] = [...new Set(words.filter((word) => word !== ""))].join(", ");
  }
  // Members cannot learn the limit of ZooKeeper servers, and would assume the default.
  const buffer = config["jute.maxbuffer"];
  if (buffer !== undefined) config["ensemble.zookeeperMaxBuffer"] = buffer;
  if (!(Number(config[PURGE]) > 0)) {
    config[PURGE] = "1";
    const message = "Members purge old snapshots and logs, so that their volumes do not fill up";
    findings.push(finding("differs", PURGE, message));
  }
  const refused = findSettingProblems(
    config,
    config,
    new Map([...findAuthLockout(config), ...findKeyProblems(config)]),
  );
  return {
    config: Object.fromEntries(Object.entries(config).filter(([key]) => !refused.has(key))),
    findings: [...findings, ...Array.from(refused.values(), explainRefusal)],
  };
}

/** Members get no JAAS file or certificates here, so only digest authentication can work. */
function findAuthLockout(config: Readonly<Record<string, string>>): [string, string][] {
  const key = "enforce.auth.schemes";
  const schemes = requiredSchemesOf(config);
  if (!(key in config) || schemes.length === 0 || schemes.includes("digest")) return [];
  return [[key, `${key}: must include digest during the import`]];
}

function evaluate(key: string, value: string): "carry" | "drop" | Finding {
  const blocker = BLOCKERS.get(key);
  if (blocker !== undefined) {
    return value.toLowerCase() === "true" ? finding("blocks", key, ...blocker) : "drop";
  }
  if (isOperatorKey(key) || HOST_SPECIFIC_KEY.test(key) || key.startsWith("quorum.auth."))
    return "drop";
  if (TLS_KEY.test(key)) {
    const fix = "Clients must connect without TLS until you stop the old servers and set spec.tls.";
    const message = "Members have no TLS during the import";
    return value.toLowerCase() === "false" ? "drop" : finding("differs", "spec.tls", message, fix);
  }
  const known = findConfigKey(key);
  if (known?.support === "noEffect") {
    return finding("differs", key, `Omitted because it has no effect: ${known.reason ?? ""}`);
  }
  if (isSecretSetting(key, value) || value === HIDDEN) {
    const fix = "Copy it into spec.config if you need it.";
    return finding("differs", key, "Omitted because it is a secret", fix);
  }
  if (known !== null && value.startsWith("/")) {
    const fix = key.startsWith("java.security.")
      ? "Clients cannot authenticate to members with SASL."
      : "";
    return finding("differs", key, `Omitted because pods do not have the file ${value}`, fix);
  }
  return "carry";
}

function explainRefusal(line: string): Finding {
  const [key = "", ...reason] = line.split(": ");
  return finding("differs", key, `Omitted because an Ensemble rejects it: ${reason.join(": ")}`);
}

/** Reports the settings in which servers differ from the first one, whose values are carried. */
export function findDisagreements(
  servers: readonly { readonly name: string; readonly settings: Settings }[],
  config: Readonly<Record<string, string>>,
): Finding[] {
  const keys = new Set(servers.flatMap(({ settings }) => [...settings.keys()]));
  return [...keys].flatMap((key) => {
    const values = servers.map(({ settings }) => settings.get(key) ?? "the default");
    if (evaluate(key, servers[0]?.settings.get(key) ?? "") !== "carry") return [];
    if (new Set(values).size === 1) return [];
    const all = servers.map(({ name }, index) => `${values[index]!} on ${name}`).join(", ");
    const fix = `All members get ${config[key] ?? "the default"}.`;
    return finding("differs", key, `The old servers differ: ${all}`, fix);
  });
}
