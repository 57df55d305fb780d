/**
 * Formats addresses of peers as Java does, because access lists, allow-lists and log rules that
 * were made for ZooKeeper compare that text.
 */
import type { Socket } from "node:net";
import { formatAddress } from "../../base/index.ts";

/** Number of 16-bit groups in an IPv6 address. */
const GROUP_COUNT = 8;

/**
 * Returns the peer's address. An IPv4 address stays one, though a socket for both families maps it
 * to IPv6. An IPv6 address has all its groups, as in `0:0:0:0:0:0:0:1`.
 */
export function peerAddress({ remoteAddress = "" }: Pick<Socket, "remoteAddress">): string {
  const address = remoteAddress.replace(/^::ffff:(?=[\d.]+$)/u, "");
  return address.includes("::") ? expandIpv6(address) : address;
}

/** Returns the peer's address and port: `127.0.0.1:2181` or `[0:0:0:0:0:0:0:1]:2181`. */
export function formatSocketAddress(socket: Pick<Socket, "remoteAddress" | "remotePort">): string {
  return formatAddress({ host: peerAddress(socket), port: socket.remotePort ?? 0 });
}

/** Replaces `::` by the zeros that it stands for. */
function expandIpv6(address: string): string {
  const [before = [], after = []] = address
    .split("::")
    .map((half) => half.split(":").filter((group) => group !== ""));
  const zeros = Array.from({ length: GROUP_COUNT - before.length - after.length }, () => "0");
  return [...before, ...zeros, ...after].join(":");
}
