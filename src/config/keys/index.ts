/**
 * Public API of `config/keys/`: the table of configuration keys and the syntax of their lines. It
 * needs neither files nor Node's types, so the operator's pure parts can use it.
 */
export { parseOwnFlag, type ConfigKey } from "./config-key.ts";
export {
  CONFIG_KEYS,
  CONFIG_SECTIONS,
  LIVE_KEYS,
  findConfigKey,
  findExactKey,
  isUsedText,
  liveFieldOf,
  suggestConfigKey,
} from "./config-keys.ts";
export { formatProperty } from "./format-property.ts";
export { ADVERTISED_KEY, EXTERNAL_PORT_KEY } from "./config-keys-client.ts";
export { TENANTS_KEY } from "./config-keys-identities.ts";
