/** Defects in runs, ack marks and dialects. */
import { calmBursts, changingMembers, powerCuts, splitRuns } from "./circumstances.ts";
import { withoutAssertions, type Mutation } from "./mutation.ts";

const run = "src/wire/run.ts";
const proposals = "src/zab/leading/proposals.ts";
const broadcast = "src/zab/leading/broadcast.ts";
const seenIn = "decision 0031";

export const runMutations: readonly Mutation[] = [
  {
    name: "run-committed-in-part",
    defect: "a run is committed when a quorum has its first transaction",
    seenIn,
    override: splitRuns,
    edits: [{ file: proposals, find: "(sid) >= run.last)", replace: "(sid) >= run.first)" }],
  },
  {
    name: "ack-mark-ahead",
    defect: "a follower acknowledges the newest run that it has, when an older one is on disk",
    seenIn,
    override: powerCuts,
    edits: [
      withoutAssertions,
      {
        file: "src/zab/following/follower.ts",
        find: "outbox.sendRun([link], PacketType.ack, op.run);",
        replace: "outbox.send(link, PacketType.ack, this.newestZxid);",
      },
    ],
  },
  {
    name: "ack-mark-shared",
    defect: "one server's acknowledgement moves the ack marks of all",
    seenIn,
    override: powerCuts,
    edits: [
      {
        file: proposals,
        find: "this.#ackMarks.set(sid, zxid);",
        replace:
          "for (const one of [sid, ...this.#ackMarks.keys()]) this.#ackMarks.set(one, zxid);",
      },
    ],
  },
  {
    name: "cut-one-late",
    defect: "a run that is cut for a DIFF loses the transaction after the cut",
    seenIn,
    override: splitRuns,
    edits: [
      {
        file: run,
        find: "bytes: bytes.subarray(at) }",
        replace: "bytes: bytes.subarray(payloadEnd(bytes, at) + 1) }",
      },
    ],
  },
  {
    name: "sync-inside-run",
    defect: "a sync does not close the open run, and is answered after later writes",
    seenIn,
    override: calmBursts,
    edits: [
      {
        file: broadcast,
        find: "    this.closeRun();\n    this.#syncs.add(",
        replace: "    this.#syncs.add(",
      },
    ],
  },
  {
    name: "run-left-open",
    defect: "a run stays open until something else closes it",
    seenIn: "own rule: every request is answered",
    override: calmBursts,
    edits: [{ file: "src/zab/peer.ts", find: "    this.leader?.closeRun();\n", replace: "" }],
  },
  {
    name: "batch-keeps-last",
    defect: "of the requests that a learner forwards together, only the last is sent",
    seenIn: "own rule: every request is answered",
    override: calmBursts,
    edits: [
      {
        file: "src/wire/request-batch.ts",
        find: "    this.#authInfo = authInfo;\n",
        replace: "    this.#authInfo = authInfo;\n    writer.rewind(0);\n",
      },
    ],
  },
  {
    name: "reconfig-inside-run",
    defect: "a reconfiguration shares its run with other transactions",
    seenIn,
    override: changingMembers,
    edits: [
      { file: run, find: " && !isReconfigAt(writer.bytes, start)", replace: "" },
      { file: run, find: "count > 1 && hasReconfig", replace: "count < 0 && hasReconfig" },
    ],
  },
];
