/**
 * The ports that the system gives to outgoing connections. A server must not use one of them: when
 * the server stops for a moment, a connection of another program may get its port. The system then
 * holds the port until a minute after the connection has ended.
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

/** The lowest port to choose where any port will do, because lower ones have names. */
const UNNAMED_FROM = 10_000;
/** The range is ignored if it leaves fewer ports than this below it. */
const ROOM_MIN = 2_000;

/**
 * Returns the range of this machine; an empty one if it leaves too little room for servers.
 *
 * @param text - the first and the last port, as Linux reports them; null on other systems.
 */
export function outgoingPorts(text = readTextIfExists(LINUX_FILE)): PortRange {
  const [first = 0, last = 0] = (text ?? "").trim().split(/\s+/u).map(Number);
  const range = first > 0 && last >= first ? { from: first, to: last + 1 } : DYNAMIC_PORTS;
  return range.from < UNNAMED_FROM + ROOM_MIN ? NONE : range;
}

/**
 * Returns a random port from which to search where any will do, so that searches rarely collide.
 */
export function anyPort({ from }: PortRange): number {
  return randomInt(UNNAMED_FROM, (from === 0 ? DYNAMIC_PORTS.from : from) - ROOM_MIN / 2);
}
