/** The result of `ensemble recover`, and its text for people. */
import { formatHex, zxidEpoch } from "../../wire/index.ts";

/** Server ids are decimal text, as in a configuration. */
export interface RecoveryReport {
  readonly server: string;
  readonly servers: readonly string[];
  readonly ensemble: string | null;
  readonly lastZxid: bigint;
  readonly acceptedEpoch: number | null;
  readonly currentEpoch: number | null;
  readonly nodes: number;
  readonly sessions: number;
  /** Null if nothing was changed. */
  readonly written: Written | null;
}

export interface Written {
  readonly file: string;
  /** The copy of the former file. */
  readonly backup: string;
  /** The lines that the other servers need. */
  readonly membership: readonly string[];
}

export function formatRecovery(report: RecoveryReport): string[] {
  const { server, servers, lastZxid, acceptedEpoch, currentEpoch, written } = report;
  const others = servers.filter((other) => other !== server).join(", ");
  return [
    `server: ${server}, of ${servers.join(", ")}`,
    `ensemble: ${report.ensemble ?? "without an identity"}`,
    `lastZxid: ${formatHex(lastZxid)}`,
    `epochs: accepted ${acceptedEpoch ?? "none"}, current ${currentEpoch ?? "none"}`,
    `nodes: ${report.nodes}`,
    `sessions: ${report.sessions}`,
    "",
    `What may be lost: everything acknowledged after ${formatHex(lastZxid)} (epoch`,
    `${zxidEpoch(lastZxid)}), which servers ${others} may have had and this one not, and the`,
    "sessions opened since. What this server has logged last may never have been acknowledged.",
    "If another disk can be saved, run this command on it as well, and go on with the one of",
    "the highest lastZxid. The other servers must never start with their old disks again: two",
    "of them would be an ensemble of their own.",
    ...(written === null ? [] : formatWritten(server, written)),
  ];
}

function formatWritten(server: string, { file, backup, membership }: Written): string[] {
  return [
    "",
    `Written: ${file}, which was ${backup}`,
    `Server ${server} is the only voter now, and will lead when it is started. Start the`,
    "others with empty disks, ensemble.bootstrap=explicit and these lines, as observers at first:",
    "",
    ...membership,
  ];
}
