/** The options of `startEnsemble`, and their checks. */
import { checkOptions, is, type Rule } from "../client/index.ts";
import { findConfigKey, suggestConfigKey } from "../config/keys/index.ts";
import type { Plan } from "./calls.ts";

/** Options of `startEnsemble`. */
export interface TestEnsembleOptions {
  /**
   * The number of servers, from 1 to 9. Three tolerate one failure.
   *
   * @default 1
   */
  readonly servers?: number;
  /** Keys of `zoo.cfg` for all servers, such as `{ extendedTypesEnabled: true }`. */
  readonly config?: Readonly<Record<string, string | number | boolean | undefined>>;
  /**
   * Timeout for each wait for servers: at startup, after a restart, and for a leader.
   *
   * @default 60000
   */
  readonly timeoutMs?: number;
  /** Aborts startup, which then rejects with the signal's reason. It has no effect later. */
  readonly signal?: AbortSignal;
}

const SERVERS_MAX = 9;
const TIMEOUT_MS = 60_000;

/** These say where a server is, and who votes. */
const OWN_KEYS = [
  "clientPort",
  "clientPortAddress",
  "dataDir",
  "dataLogDir",
  "dynamicConfigFile",
  "group.*",
  "peerType",
  "server.*",
  "weight.*",
];

const isValue = is.where("a string, a number or a boolean", (value) => {
  return typeof value === "string" || typeof value === "boolean" || Number.isFinite(value);
});

const isConfig: Rule = (config, name) => {
  const wrongKind = is.object(config, name);
  if (wrongKind !== undefined) return wrongKind;
  const entries = config as object;
  if (Symbol.iterator in entries) return `'${name}' is a collection: expected a plain object`;
  return Object.entries(entries)
    .map(([key, value]) => keyProblem(key, name) ?? is.optional(isValue)(value, `${name}.${key}`))
    .find((problem) => problem !== undefined);
};

/** @throws ZkError `badArguments`, which names the option. */
export function readOptions(action: string, options: TestEnsembleOptions): Omit<Plan, "folder"> {
  checkOptions(action, options, {
    servers: is.integer(1, SERVERS_MAX),
    config: isConfig,
    timeoutMs: is.milliseconds(1),
    signal: is.signal,
  });
  const { servers = 1, config = {}, timeoutMs = TIMEOUT_MS } = options;
  const given = Object.entries(config).filter(([, value]) => value !== undefined);
  const settings = Object.fromEntries(given.map(([key, value]) => [key, String(value)]));
  return { servers, settings, timeoutMs };
}

function keyProblem(key: string, option: string): string | undefined {
  const known = findConfigKey(key);
  if (known === null) {
    const nearest = suggestConfigKey(key);
    const hint = nearest === null ? "" : ` (did you mean '${nearest}'?)`;
    return `'${option}.${key}' is unknown: expected a key of zoo.cfg${hint}`;
  }
  if (!OWN_KEYS.includes(known.name)) return undefined;
  return `'${option}.${key}' cannot be set: startEnsemble chooses directories, ports and members`;
}
