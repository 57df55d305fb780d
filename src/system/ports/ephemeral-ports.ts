/**
 * The ephemeral port range. A server must not listen in it: during a restart, another program's
 * outgoing connection may take the port, and TIME_WAIT then holds it for another minute.
 */
import { randomInt } from "node:crypto";
import { readTextIfExists } from "../files/index.ts";

/** A half-open range: from `from` up to but not including `to`. */
export interface PortRange {
  readonly from: number;
  readonly to: number;
}

const LINUX_FILE = "/proc/sys/net/ipv4/ip_local_port_range";
/** The range that IANA reserves for this, as other systems use it. */
const DYNAMIC_PORTS: PortRange = { from: 49_152, to: 65_536 };
const NONE: PortRange = { from: 0, to: 0 };

/** The lowest port to pick at random. Lower ones belong to well-known services. */
const RANDOM_PORT_MIN = 10_000;
/** The range is ignored if it leaves fewer ports than this below it. */
const ROOM_MIN = 2_000;

/**
 * Returns the range of this machine; an empty one if it leaves too little room for servers.
 *
 * @param text - the first and the last port, as Linux reports them; null on other systems.
 */
export function ephemeralPorts(text = readTextIfExists(LINUX_FILE)): PortRange {
  const [first = 0, last = 0] = (text ?? "").trim().split(/\s+/u).map(Number);
  const range = first > 0 && last >= first ? { from: first, to: last + 1 } : DYNAMIC_PORTS;
  return range.from < RANDOM_PORT_MIN + ROOM_MIN ? NONE : range;
}

/**
 * Returns a random port from which to search where any will do, so that searches rarely collide.
 */
export function anyPort({ from }: PortRange): number {
  return randomInt(RANDOM_PORT_MIN, (from === 0 ? DYNAMIC_PORTS.from : from) - ROOM_MIN / 2);
}
