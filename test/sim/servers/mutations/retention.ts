/** Defects in how connections and their requests are carried across a leader change. */
import { crashingLeaders, losingLeaders, missedMoves } from "./circumstances.ts";
import type { Mutation } from "./mutation.ts";

const seenIn = "decision 0035";
const retention = "src/server/requests/client-retention.ts";
const processor = "src/server/requests/request-processor.ts";

function edit(file: string, find: string, replace = ""): Mutation["edits"] {
  return [{ file, find, replace }];
}

export const retentionMutations: readonly Mutation[] = [
  {
    name: "election-disconnects",
    defect: "only a leadership transfer keeps connections",
    seenIn: "ZooKeeper",
    override: crashingLeaders,
    edits: edit(retention, " && !(hasLeases && this.#served.logsMoves)"),
  },
  {
    name: "second-election-disconnects",
    defect: "connections do not survive two leader changes in a row",
    seenIn,
    override: { ...crashingLeaders, voters: 5, disk: { syncMinMs: 10, syncMaxMs: 40 } },
    edits: edit(retention, "epoch > next &&", "false &&"),
  },
  {
    name: "resubmitted-twice",
    defect: "a write that is applied between two leaders is submitted again",
    seenIn,
    override: crashingLeaders,
    edits: edit(processor, "if (this.#retention.isOn) this.#tellClients(applied);"),
  },
  {
    name: "write-not-resubmitted",
    defect: "a write that the old leader has lost is not submitted again",
    seenIn,
    override: crashingLeaders,
    edits: edit(retention, "router.route(request.submission);", "continue;"),
  },
  {
    name: "sync-not-resubmitted",
    defect: "a sync that the old leader has lost is not submitted again",
    seenIn,
    override: crashingLeaders,
    edits: edit(retention, "router.sync(connection, request.syncPath);", "continue;"),
  },
  {
    name: "round-not-resubmitted",
    defect: "a linearizable read keeps waiting for the old leader",
    seenIn,
    override: { ...crashingLeaders, isLinearizable: true },
    edits: edit(retention, "request.round = rounds.join(connection);", "continue;"),
  },
  {
    name: "write-behind-sync",
    defect: "a committed write goes unnoticed behind an unanswered sync",
    seenIn,
    override: crashingLeaders,
    edits: edit(processor, "if (this.#retention.isOn) this.#requester?.answerAheadOf(header);"),
  },
  {
    name: "undecided-shown",
    defect: "replies and events leave between two leaders",
    seenIn,
    override: crashingLeaders,
    edits: edit("src/server/clients/framed-socket.ts", "this.#deferred ??= [];"),
  },
  {
    name: "truncated-shown",
    defect: "withheld replies survive a replacement of the tree",
    seenIn,
    override: {
      ...losingLeaders,
      commitLogCount: 1,
      snapshotSizeFactor: -1,
      electionTimeoutMs: 1_000,
    },
    edits: edit(processor, 'this.#roles.dropClients("The tree is reloaded");'),
  },
  {
    name: "move-record-ignored",
    defect: "a server that has missed a session's move submits its old writes again",
    seenIn,
    override: missedMoves,
    edits: edit(processor, "this.sessions.moved(txn.clientId, txn.zxid);"),
  },
];
