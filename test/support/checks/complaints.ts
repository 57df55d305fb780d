/** Finds errors and wrong digests in the logs of Ensemble and ZooKeeper servers. */
import type { Program } from "../ensemble/programs.ts";
import type { TestEnsemble } from "../ensemble/test-ensemble.ts";

const COMPLAINT = /"level":"error"| (?:ERROR|FATAL) |digest.* (?:not|mismatch)/iu;
/** A warning of a ZooKeeper server about the digest in its own snapshot. */
const SNAPSHOT_DIGEST = /Message:Digests are not matching\. Value is Zxid\./u;
/** The two lines in which ZooKeeper names the zxid of a single mismatch. */
const MISMATCH =
  /(?:First digest mismatch on txn: -?\d+,-?\d+,|- Message: Digests are not matching.*alue:)(\d+)/u;
/**
 * Lines that a ZooKeeper server logs although nothing is wrong. A client that asked for `srvr` has
 * closed already, a learner was killed, or the server is stopped while it looks for a leader. The
 * next line may give the cause.
 * The digest in a ZooKeeper snapshot may belong to the transaction before the last one there. The
 * server warns of that when it starts. If trees differ, further lines follow.
 */
const NOISE = [
  /Error (?:closing a command socket|sending data synchronously)/u,
  // Any thread may be the first to meet a closed connection, or the end of its server's role.
  /\njava\.net\.(?:Socket|Connect)Exception/u,
  /\njava\.\S+\.(?:ClosedChannel|CancelledKey|Interrupted|RejectedExecution)Exception/u,
  // Elsewhere, this exception may mean that a record is too short.
  /(?:in LearnerHandler(?:: )?|reading or writing challenge)\njava\.io\.EOFException/u,
  // An Ensemble server checks that an older server runs at a member's address.
  /Initial message parsing error!\n.*Unreasonable buffer length: -1$/u,
  SNAPSHOT_DIGEST,
];

/**
 * Returns what servers have logged while they ran one of `programs`, over all servers and runs.
 * ZooKeeper servers log more when they lose a leader, or receive a snapshot, while clients write.
 */
export function complaintsOf(
  ensemble: TestEnsemble,
  programs: readonly Program[] = ["apache", "apache-3.8", "ensemble"],
): string[] {
  const logs = ensemble.ids.flatMap((id) => programs.map((one) => ensemble.logText(id, one)));
  return logs.flatMap((log) =>
    log.split("\n").flatMap((line, at, lines) => {
      if (!COMPLAINT.test(line) || isNoise(lines, at)) return [];
      const next = lines[at + 1] ?? "";
      // An exception is on the next line, which is then not a log record.
      const isThrown = next !== "" && !/^(?:\d{4}-|\{)/u.test(next);
      return isThrown ? `${line}\n${next}` : line;
    }),
  );
}

/** Whether a ZooKeeper server logs the line at `at` although nothing is wrong. */
export function isNoise(lines: readonly string[], at: number): boolean {
  const both = lines.slice(at, at + 2).join("\n");
  return NOISE.some((known) => known.test(both)) || isSnapshotRace(lines, at);
}

/**
 * ZooKeeper records a transaction's digest a moment after it has changed the tree. A snapshot that
 * ends in that moment holds one change more than its digest covers. A replay of the log over it
 * then reports a mismatch for the digest's transaction, and for no other. This is accepted only for
 * that zxid, and only if the same server wrote the snapshot.
 */
function isSnapshotRace(lines: readonly string[], at: number): boolean {
  const zxid = MISMATCH.exec(lines[at] ?? "")?.[1];
  if (zxid === undefined) return false;
  const before = lines.slice(0, at).join("\n");
  const [, file = "", start = ""] = /^.*Reading snapshot (\S+)(.*)/su.exec(before) ?? [];
  const digestZxid = /The digest in the snapshot .* with zxid as (0x\w+),/u.exec(start)?.[1];
  const isOwn = lines
    .slice(0, at)
    .some((line) => / Snapshotting: /u.test(line) && line.endsWith(` ${file}`));
  return isOwn && digestZxid !== undefined && BigInt(digestZxid) === BigInt(zxid);
}
