/** Defects of exactly-once writes. */
import { lateWrites, lostReplies, lostResults } from "./circumstances.ts";
import type { Mutation } from "./mutation.ts";

const seenIn = "own rule: exactly-once writes";
const results = "src/tree/writes/write-results.ts";
const recovery = "src/client/session/write-recovery.ts";

export const exactlyOnceMutations: readonly Mutation[] = [
  {
    name: "once-resent-blindly",
    defect: "a client resends a write that was applied",
    seenIn,
    override: lostReplies,
    edits: [
      { file: recovery, find: "!isXidAfter(write.xid, lastXid)", replace: "write.xid < lastXid" },
    ],
  },
  {
    name: "once-read-overtaken",
    defect: "a read is repeated after a later write",
    seenIn,
    override: lostReplies,
    edits: [{ file: recovery, find: "this.#queue.couldChangeRead(request)", replace: "false" }],
  },
  {
    name: "once-without-sync",
    defect: "a server resolves writes in doubt before it has caught up",
    seenIn,
    override: lateWrites,
    edits: [
      {
        file: "src/server/sessions/session-service.ts",
        find: "this.#host.catchUp(() => this.#recover(connection))",
        replace: "this.#recover(connection)",
      },
    ],
  },
  {
    name: "once-snapshot-gap",
    defect: "a write that came in a snapshot counts as not applied",
    seenIn,
    override: lostResults,
    edits: [{ file: results, find: "afterZxid < this.knownAfterZxid", replace: "false" }],
  },
  {
    name: "once-fenced-result",
    defect: "the refusal of a write that was forwarded late counts as its result",
    seenIn,
    override: lateWrites,
    edits: [{ file: results, find: "outcome === ErrorCode.sessionMoved", replace: "false" }],
  },
  {
    name: "once-own-server-only",
    defect: "only the client's own server records a result",
    seenIn,
    override: lostReplies,
    edits: [
      { file: "src/tree/data-tree.ts", find: "reply ?? this.results.begin(txn)", replace: "reply" },
    ],
  },
];
