/** The variables with which people set up ZooKeeper's container images. */
import type { Environment } from "../system/index.ts";

/** Kubernetes makes such variables for a Service with a name such as `zookeeper-client`. */
const SERVICE_VARIABLE = /_SERVICE_(?:HOST$|PORT)|_PORT_\d+_(?:TCP|UDP|SCTP)/u;
const SERVICE_ADDRESS = /^(?:tcp|udp|sctp):\/\//u;

/** `readLaunch` takes this one. */
const LAUNCHER_VARIABLE = "ZOO_DATADIR_AUTOCREATE_DISABLE";

/** Returns the `ZOO_*` and `ZOOKEEPER_*` variables that have a value, sorted by name. */
export function imageVariables(env: Environment): Map<string, string> {
  const found = new Map<string, string>();
  for (const name of Object.keys(env).sort()) {
    const value = env[name] ?? "";
    if (!/^ZOO(?:KEEPER)?_/u.test(name) || value === "" || name === LAUNCHER_VARIABLE) continue;
    if (!SERVICE_VARIABLE.test(name) && !SERVICE_ADDRESS.test(value)) found.set(name, value);
  }
  return found;
}
