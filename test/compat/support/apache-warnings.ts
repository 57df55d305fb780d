/**
 * Finds unusual warnings in the logs of ZooKeeper servers. Ordinary warnings, which are listed
 * here, come when a server starts or loses connections. Any other warning may be about a packet,
 * record or vote that the server does not understand.
 */
import { isNoise } from "../../support/checks/complaints.ts";
import type { TestEnsemble } from "../../support/ensemble/test-ensemble.ts";

const ordinary: readonly RegExp[] = [
  // Connections that end because a server was killed, stopped, or not started yet.
  /Cannot open channel to \d+ at election address/u,
  /Connection broken for id \d+/u,
  /(?:Interrupting SendWorker|Interrupted while waiting for message on queue)/u,
  /(?:Send worker leaving thread|Exception when using channel: for id)/u,
  /Unexpected exception, tries=\d+, remaining init limit=\d+, connecting to/u,
  /Exception when (?:following|observing) the leader/u,
  /PeerState set to LOOKING/u,
  /(?:Close of session 0x|CancelledKeyException causing close of session)/u,
  /\*{7} GOODBYE/u,
  // The first transaction after a synchronisation, whatever its number.
  /Got zxid 0x[0-9a-f]+ expected 0x1$/u,
  // The leader truncates surplus history of a learner. It sends a snapshot if it no longer has the
  // history that the learner lacks.
  /Truncating log to get in sync with the leader/u,
  /Unhandled scenario for peer sid: \d+ .* txnLogSyncEnabled=false/u,
  /maxCnxns is not configured, using default value 0/u,
  /(?:Too busy to snap, skipping|Message:Quota exceeded: )/u,
  /fsync-ing the write ahead log in \S+ took \d+ms/u,
];

/**
 * Returns all warnings of the ZooKeeper members of `group`, over all their runs, except ordinary
 * ones.
 */
export async function unusualWarnings(group: TestEnsemble): Promise<string[]> {
  const found: string[] = [];
  for (const id of group.ids) {
    for (const kind of ["apache", "apache-3.8"] as const) {
      const lines = group.logText(id, kind).split("\n");
      const warnings = lines.filter((line, at) => / WARN {2}/u.test(line) && !isNoise(lines, at));
      found.push(...warnings.filter((line) => !ordinary.some((known) => known.test(line))));
    }
  }
  return found;
}
