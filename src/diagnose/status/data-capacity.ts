/** Messages for an ensemble whose data is approaching a voter's memory limit. No I/O. */
import { formatBytes, formatCount } from "../../base/index.ts";
import type { DataRoom } from "../../health/index.ts";

/** Returns how much of the room is used, and by what. */
export function describeCapacity(room: DataRoom): string {
  const { usedBytes, maxBytes, serverId, memoryBytes, heapBytes, largest } = room;
  const { reservedBytes = 0 } = room;
  const use = `${formatBytes(usedBytes - reservedBytes)} of the ${formatBytes(maxBytes)}`;
  const reserved =
    reservedBytes === 0 ? "" : `, beside ${formatBytes(reservedBytes)} reserved for tenants`;
  const where = heapBytes === undefined ? "" : "a JavaScript heap of ";
  const mib = (heapBytes ?? memoryBytes) / 2 ** 20;
  const limit = `server ${serverId} can hold in ${where}${mib} MiB`;
  const names = largest.map(({ path, bytes, nodes }) => {
    const count = nodes === 1 ? "1 znode" : `${formatCount(nodes)} znodes`;
    return `${path} (${formatBytes(bytes)}, ${count})`;
  });
  if (isMostlyClientMemory(room)) {
    return `${use} that ${limit} are used, most by sessions and watches${reserved}`;
  }
  const most = names.length === 0 ? "" : `; most is in ${names.join(", ")}`;
  return `the data takes ${use} that ${limit}${reserved}${most}`;
}

/** Returns the step to take; none while the room is ample or unknown. */
export function adviseOnCapacity(room: DataRoom | null): string[] {
  if (room === null || room.state === "ample") return [];
  return [`${stepForCapacity(room)}: ${describeCapacity(room)}`];
}

/** Returns the step that frees most of the room. */
export function stepForCapacity(room: DataRoom): string {
  const more = room.heapBytes === undefined ? "more memory" : "a larger --max-old-space-size";
  return `${stepToFree(room)}, or give the servers ${more}`;
}

function stepToFree(room: DataRoom): string {
  if (isMostlyClientMemory(room))
    return "stop the clients that 'ensemble sessions --sort watches' lists first";
  if (room.heapBytes !== undefined)
    return "delete containers, TTL znodes or znodes with distinct ACLs";
  return room.reservedBytes === undefined
    ? "delete znodes"
    : "delete znodes, lower tenants' quotas";
}

function isMostlyClientMemory({
  clientBytes = 0,
  reservedBytes = 0,
  usedBytes,
}: DataRoom): boolean {
  return clientBytes > (usedBytes - reservedBytes) / 2;
}
