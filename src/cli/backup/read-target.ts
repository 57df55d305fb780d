/** Parses the recovery target options. */
import type { RecoveryTarget } from "../../backup/index.ts";
import { EnsembleError, type Clock } from "../../base/index.ts";
import type { HistoryFlags } from "../shared/history/open-history.ts";
import { readTime, readZxid } from "../shared/option-values.ts";
import type { OutputFlags } from "../shared/output/output.ts";

export interface RecoveryTargetFlags extends HistoryFlags, OutputFlags {
  readonly time?: string;
  readonly zxid?: string;
  readonly before?: string;
  readonly force?: boolean;
  /** Only for a server's own files. */
  readonly snapshotOnly?: boolean;
}

/** @throws EnsembleError `usage` */
export function readTarget(flags: RecoveryTargetFlags, clock: Clock): RecoveryTarget {
  return { ...parseTargetFlags(flags, clock), isForced: flags.force === true };
}

function parseTargetFlags(
  { time, zxid, before }: RecoveryTargetFlags,
  clock: Clock,
): RecoveryTarget {
  const given = [time, zxid, before].filter((text) => text !== undefined);
  if (given.length > 1) {
    throw new EnsembleError("usage", "Expected only one of --time, --zxid and --before");
  }
  if (zxid !== undefined) return { kind: "zxid", zxid: readZxid("--zxid", zxid) };
  if (before !== undefined) return { kind: "before", zxid: readZxid("--before", before) };
  if (time === undefined) return { kind: "latest" };
  return { kind: "time", timeMs: readTime("--time", time, clock.wallMs()) };
}
