/** Public API of `system/ports/`: chooses and claims ports for servers on this machine. */
export {
  PortsUnavailableError,
  choosePorts,
  renewPorts,
  type MemberPorts,
  type PortBases,
  type PortChoice,
  type RecordedPorts,
} from "./choose-ports.ts";
export { LOCAL_HOST, dialledHost } from "./hosts.ts";
export { PortClaims, PortError } from "./port-claims.ts";
