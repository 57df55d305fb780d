/** Limits on nodes, from this server's settings and from what all members can read. */
import type { PrepareOptions } from "../../tree/index.ts";
import { TXN_BYTES_MAX, formatHex } from "../../wire/index.ts";
import type { FrameLimits } from "../../zab/index.ts";
import type { QuotaReport } from "./quota-report.ts";

/** Bytes of a transaction besides its paths or operations, rounded up. */
const TXN_FRAME_BYTES = 64;
/** Leaves room for what encryption adds in a log. */
const LOGGED_BYTES_MAX = TXN_BYTES_MAX - 1024;

export interface NodeLimitSettings {
  readonly enforceQuota: boolean;
  /** Most bytes of a session's ephemeral paths; null for as many as every member can read. */
  readonly ephemeralBytesMax: number | null;
}

/**
 * Creates the limits for the preparer. Every Ensemble or ZooKeeper server reads transactions of up
 * to twice its `jute.maxbuffer`.
 */
export function createNodeLimits(
  settings: NodeLimitSettings,
  report: QuotaReport,
  frameLimits: Pick<FrameLimits, "inForce">,
): NonNullable<PrepareOptions["limits"]> {
  const { enforceQuota, ephemeralBytesMax } = settings;
  const fitting = (): number =>
    Math.min(2 * frameLimits.inForce, LOGGED_BYTES_MAX) - TXN_FRAME_BYTES;
  return {
    enforceQuota,
    get ephemeralBytesMax() {
      return Math.min(ephemeralBytesMax ?? Infinity, fitting());
    },
    get txnBytesMax() {
      return fitting();
    },
    quotaExceeded: (excess) => {
      report.add(excess);
    },
    ephemeralsExceeded: (owner, limit) => {
      report.addEphemerals(formatHex(owner), limit);
    },
  };
}
