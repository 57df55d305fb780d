/** How members are advertised to clients outside the cluster: `spec.service.external`. */
import { ADVERTISED_KEY, EXTERNAL_PORT_KEY } from "../../config/keys/index.ts";
import type { Ensemble } from "../api/ensemble.ts";
import type { Settings } from "../member-settings.ts";
import { podName } from "./member-names.ts";

/** The members' port for these clients. 2182 is a common choice for `secureClientPort`. */
export const EXTERNAL_PORT = { name: "external", number: 2183 } as const;

/** What the operator has observed of the members' external Services and ports. */
export interface ExternalState {
  /** Whether the Services may target `EXTERNAL_PORT`. */
  readonly isListening: boolean;
  /** By server id. */
  readonly nodePorts: ReadonlyMap<number, number>;
}

export const NOT_EXTERNAL: ExternalState = { isListening: false, nodePorts: new Map() };

export function advertisedHostOf({ spec }: Ensemble): string | undefined {
  return spec.service.external?.advertisedHost;
}

/** Returns the ports that members have besides the usual ones, by name. */
export function externalPorts(ensemble: Ensemble): Readonly<Record<string, number>> {
  const { name, number } = EXTERNAL_PORT;
  return advertisedHostOf(ensemble) === undefined ? {} : { [name]: number };
}

export function withPod(text: string, pod: string): string {
  return text.replaceAll("{pod}", pod);
}

/** Returns a member's `host:port`; undefined if it has none, or no node port yet. */
export function externalAddress(
  ensemble: Ensemble,
  id: number,
  { nodePorts }: ExternalState,
): string | undefined {
  const { external, client } = ensemble.spec.service;
  const port = external?.type === "NodePort" ? nodePorts.get(id) : client.port;
  if (external?.advertisedHost === undefined || port === undefined) return undefined;
  return `${withPod(external.advertisedHost, podName(ensemble, id))}:${port}`;
}

/** Returns the members' settings. */
export function externalSettings(ensemble: Ensemble, state: ExternalState): Settings {
  const { external, client } = ensemble.spec.service;
  if (external?.advertisedHost === undefined) return {};
  const settings: Record<string, string> = { [EXTERNAL_PORT_KEY]: String(EXTERNAL_PORT.number) };
  if (external.type === "LoadBalancer") {
    // A member's host begins with the name of its pod, so scaling changes no setting.
    settings[ADVERTISED_KEY] = `${withPod(external.advertisedHost, "{name}")}:${client.port}`;
  } else {
    for (const id of state.nodePorts.keys()) {
      settings[`${ADVERTISED_KEY}.${id}`] = externalAddress(ensemble, id, state) ?? "";
    }
  }
  return settings;
}
