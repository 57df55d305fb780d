/** The instances of services as Curator's discovery writes them: one JSON object each. */
import { parseRecord } from "../../base/index.ts";
import { is, type NodeData, type Rules } from "../../client/index.ts";

/** The registration data of a service instance. */
export interface NewServiceInstance {
  /** @default a UUID */
  readonly id?: string;
  readonly address: string;
  readonly port?: number | null;
  readonly sslPort?: number | null;
  /** Anything that JSON can hold. @default null */
  readonly payload?: unknown;
  /** Whether others may pick this instance. @default true */
  readonly enabled?: boolean;
}

/** An instance of a service as others see it. */
export interface ServiceInstance extends Required<NewServiceInstance> {
  /** The service's name. */
  readonly name: string;
  /** When it was registered, in ms since 1970. */
  readonly registrationTimeUTC: number;
}

const isPort = is.where("a port from 0 to 65535, or null", (value) => {
  return value === null || is.integer(0, 65_535)(value, "port") === undefined;
});

const isJson = is.where("a JSON-serializable value", (value) => {
  try {
    return (JSON.stringify(value) as string | undefined) !== undefined;
  } catch {
    return false;
  }
});

/** A program may register an instance again that it has read, so those fields are let through. */
export const instanceRules: Rules<ServiceInstance> = {
  id: is.name,
  address: is.text,
  port: isPort,
  sslPort: isPort,
  payload: isJson,
  enabled: is.boolean,
  name: is.text,
  registrationTimeUTC: is.anything,
};

/** Returns `instance` with those of the changes that are not undefined. */
export function changeInstance(
  instance: ServiceInstance,
  changes: Partial<NewServiceInstance>,
): ServiceInstance {
  const { address = instance.address, port = instance.port, sslPort = instance.sslPort } = changes;
  const { payload = instance.payload, enabled = instance.enabled } = changes;
  return { ...instance, address, port, sslPort, payload, enabled };
}

/** Writes an instance. Curator before 5.0 cannot read `enabled`, so it is left out when true. */
export function encodeInstance({ enabled, ...instance }: ServiceInstance): NodeData {
  const rest = { serviceType: "DYNAMIC", uriSpec: null, ...(enabled ? {} : { enabled }) };
  return JSON.stringify({ ...instance, ...rest });
}

/** Decodes an instance; returns null if `data` is invalid. */
export function decodeInstance(data: Buffer | null): ServiceInstance | null {
  const parsed = parseRecord(data?.toString("utf8") ?? "");
  const { name, id, address, payload = null, registrationTimeUTC, enabled } = parsed;
  if (typeof name !== "string" || typeof id !== "string") return null;
  return {
    name,
    id,
    address: typeof address === "string" ? address : "",
    port: portOf(parsed["port"]),
    sslPort: portOf(parsed["sslPort"]),
    payload,
    registrationTimeUTC: typeof registrationTimeUTC === "number" ? registrationTimeUTC : 0,
    enabled: enabled !== false,
  };
}

function portOf(value: unknown): number | null {
  return typeof value === "number" ? value : null;
}
