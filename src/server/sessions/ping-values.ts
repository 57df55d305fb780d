/**
 * Values that a learner piggybacks on each PING to its leader. They precede the list of active
 * sessions, encoded as the timeouts of sessions that cannot exist. ZooKeeper ignores unknown
 * sessions.
 */

/** The ids of these sessions, in wire order. New ones go last: old servers stop there. */
export const PingValue = {
  clientMemory: 0n,
  inheritance: 1n,
  memoryLimit: 2n,
  heapLimit: 3n,
  treeFootprintMax: 4n,
  treeHeapMax: 5n,
} as const;

const ENTRY_BYTES = 12;

/** Prepends a value to a list of active sessions. A value of 0 is omitted. */
export function withPingValue(id: bigint, value: number, report: Buffer): Buffer {
  if (value === 0) return report;
  const entry = Buffer.alloc(ENTRY_BYTES);
  entry.writeBigInt64BE(id);
  entry.writeInt32BE(value, 8);
  return Buffer.concat([entry, report]);
}

/** Reverses `withPingValue`. */
export function takePingValue(id: bigint, report: Buffer): [figure: number, rest: Buffer] {
  if (report.length < ENTRY_BYTES || report.readBigInt64BE(0) !== id) return [0, report];
  return [report.readInt32BE(8), report.subarray(ENTRY_BYTES)];
}
