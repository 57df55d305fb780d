/**
 * Figures that a learner tells its leader with each PING. They stand before the list of active
 * sessions, as the timeouts of sessions that cannot exist. ZooKeeper and earlier releases ignore an
 * unknown session.
 */

/** The ids of these sessions. */
export const PingFigure = { clientMemory: 0n, inheritance: 1n } as const;

const ENTRY_BYTES = 12;

/** Returns a list of active sessions with a figure before it. A figure of 0 is left out. */
export function withFigure(id: bigint, figure: number, report: Buffer): Buffer {
  if (figure === 0) return report;
  const entry = Buffer.alloc(ENTRY_BYTES);
  entry.writeBigInt64BE(id);
  entry.writeInt32BE(figure, 8);
  return Buffer.concat([entry, report]);
}

/** Reverses `withFigure`. */
export function takeFigure(id: bigint, report: Buffer): [figure: number, rest: Buffer] {
  if (report.length < ENTRY_BYTES || report.readBigInt64BE(0) !== id) return [0, report];
  return [report.readInt32BE(8), report.subarray(ENTRY_BYTES)];
}
