/** Defects in the guards of decision 0032, each with the mistakes that need its guard. */
import type { Edit } from "../machine/substitution.ts";
import { withoutAssertions } from "../servers/mutations/mutation.ts";
import type { MistakeName, MistakeOptions } from "./options.ts";

export interface Defect {
  readonly name: string;
  /** The behaviour of the broken server. */
  readonly defect: string;
  readonly edits: readonly Edit[];
  readonly override: Partial<MistakeOptions>;
}

const compare = "src/wire/compare-branches.ts";
const naming = "src/zab/branches/naming.ts";
const otherVoters = "src/zab/branches/other-voters.ts";
const startBranch = "src/server/replica/start-branch.ts";

function only(...mistakes: MistakeName[]): Partial<MistakeOptions> {
  return {
    mistakes,
    voters: 3,
    rounds: 4,
    inRowMax: 1,
    absenceChance: 0,
    calmChance: 0,
    retires: false,
    replaces: false,
  };
}

/** Ancestry would hide the loss of a guard that servers without that record still need. */
function withoutAncestry(file: string, find: string, replace: string): Edit[] {
  return [
    ...edit(file, find, replace),
    ...edit("src/wire/branch.ts", "!Array.isArray(list)", "true"),
  ];
}

function edit(file: string, find: string, replace: string): Edit[] {
  return [{ file, find, replace }];
}

/** A majority goes back in time while the third server is stopped. */
const rolledBack = { ...only("rollBack"), absenceChance: 1, killChance: 0, faultEveryMs: 0 };
const laterEpoch = { ...rolledBack, restarts: 3, rounds: 2, commitLogCount: 500 };

const retirement = { ...only("wipe"), rounds: 0, retires: true };
const findMembers = "src/server/reconfig/find-members.ts";

export const writesDoubt = edit("src/server/reconfig/config-files.ts", " && isProven", "");
export const forgetsDoubt = [...writesDoubt, ...edit(findMembers, "wasUnproven || ", "")];

export const defects: readonly Defect[] = [
  {
    name: "file-not-recorded",
    defect: "a stale file counts as the file of a copy",
    edits: edit(findMembers, "if (last && ", "if (false && "),
    override: retirement,
  },
  {
    name: "retired-votes",
    defect: "a server with a changed file counts the votes of retired machines",
    edits: edit(otherVoters, "mayBeRetired && isVoting", "false"),
    override: retirement,
  },
  {
    name: "id-counts-twice",
    defect: "a retired machine votes under the id of its successor",
    edits: edit(
      "src/server/peers/election-network.ts",
      "#isDisplaced = isHearsay",
      "#isDisplaced = false",
    ),
    override: retirement,
  },
  {
    name: "copy-recorded",
    defect: "a copy returns to its source's addresses at its second start",
    edits: edit(findMembers, "isAdopted ? saved.version : 0n", "0n"),
    override: retirement,
  },
  {
    name: "doubt-written",
    defect: "a second start takes an unproven file for the stored membership",
    edits: forgetsDoubt,
    override: retirement,
  },
  {
    name: "predecessor-line",
    defect: "a replacement takes its predecessor's line in the log for its own",
    edits: edit(
      "src/server/replica/replica.ts",
      '=== "config") && this.peer.isServing)',
      '=== "config"))',
    ),
    override: { ...only("wipe"), rounds: 0, replaces: true, bootstrap: "automatic" },
  },
  {
    name: "commit-erased",
    defect: "a save of other facts erases the known commit",
    edits: edit(
      "src/zab/volume.ts",
      "{ ...this.#record, ...names }",
      "{ ...this.#record, ...names, committedZxid: undefined }",
    ),
    override: only("alone", "restore"),
  },
  {
    name: "any-history",
    defect: "all histories count as one",
    override: only("alone", "restore"),
    edits: withoutAncestry(
      compare,
      "a.historyId !== undefined && a.historyId === b.historyId",
      "true",
    ),
  },
  {
    name: "writes-absorbed",
    defect: "a server follows another history although it has its own writes",
    override: only("alone"),
    edits: edit(compare, "theirs > fork", "false"),
  },
  {
    name: "any-vote",
    defect: "the votes of another branch count",
    override: only("restore"),
    edits: edit(
      otherVoters,
      '"standing" | "state">): boolean {',
      '"standing" | "state">): boolean { return true;',
    ),
  },
  {
    name: "any-moment",
    defect: "voters that were restored to different moments form a quorum",
    override: { ...only("restore"), inRowMax: 3 },
    edits: edit(compare, "return ours.key === theirs.key;", "return true;"),
  },
  {
    name: "restore-unmarked",
    defect: "a restore begins no branch",
    override: only("restore"),
    edits: edit(
      "src/backup/restore/begin-branch.ts",
      "branch: { isSettled: false, origin }",
      "branch: undefined",
    ),
  },
  {
    name: "alone-unmarked",
    defect: "a start alone keeps the name of the history",
    override: only("alone"),
    edits: withoutAncestry(startBranch, "{ ...volume, historyId: key,", "{ ...volume,"),
  },
  {
    name: "recovery-unmarked",
    defect: "a recovery keeps the name of the history",
    override: only("recover"),
    edits: withoutAncestry(naming, " historyId: name,", ""),
  },
  {
    name: "alone-writes-cut",
    defect: "a start alone is taken back although a client has written",
    override: only("alone"),
    edits: edit(startBranch, "isClientWrite(type)", "type === undefined"),
  },
  {
    name: "alone-stays-out",
    defect: "a start alone is never taken back",
    override: only("alone"),
    edits: withoutAncestry(
      startBranch,
      "if (before === undefined) return undefined;",
      "return undefined;",
    ),
  },
  {
    name: "no-quorum-replaces",
    defect: "a server gives way to a branch that no quorum of its voters serves",
    override: { ...only("recover"), faultEveryMs: 400 },
    edits: edit(otherVoters, "isServed && isReplaced(own, leader)", "isReplaced(own, leader)"),
  },
  {
    name: "unlisted-replaced",
    defect: "a server gives way to a restore that has not replaced its history",
    override: { ...only("restore", "foreignDisk"), rounds: 8, faultEveryMs: 0 },
    edits: edit(compare, "return origin.replaces.includes(own.historyId);", "return true;"),
  },
  {
    name: "never-replaced",
    defect: "a restored majority does not take the others along",
    override: only("restore"),
    edits: edit(compare, "return origin.replaces.includes(own.historyId);", "return false;"),
  },
  {
    name: "empty-disks-consent",
    defect: "one restored voter and an empty disk count as a restored majority",
    override: { ...only("restore", "wipe"), inRowMax: 3, initialisesWiped: true },
    edits: edit(naming, 'context.voters.isQuorum(restored, "epoch")', "true"),
  },
  {
    name: "commits-cut",
    defect: "a learner lets its leader cut what is committed",
    override: rolledBack,
    edits: [
      ...withoutAncestry("src/zab/following/join-handshake.ts", "zxid >= committedZxid", "true"),
      withoutAssertions,
    ],
  },
  {
    name: "commits-unsaved",
    defect: "a server does not save at its stop how far its log is committed",
    override: rolledBack,
    edits: edit("src/server/replica/replica.ts", "await this.#checkpoints.finish();", ""),
  },
  {
    name: "snapshot-hides-cut",
    defect: "a leader sends a snapshot to a learner whose commits it lacks",
    override: laterEpoch,
    edits: withoutAncestry("src/zab/leading/synchronise-learner.ts", "shared < committed", "false"),
  },
  {
    name: "lost-commits-vote",
    defect: "a server votes although committed transactions are missing from its files",
    override: { ...only("olderFiles"), killChance: 0 },
    edits: edit("src/server/replica/volume.ts", "!config.forceSync", "true"),
  },
  {
    name: "sole-voter-records-nothing",
    defect: "a single server does not record its commits, and so accepts a log that was cut",
    override: only("cutLog"),
    edits: edit(
      "src/zab/volume.ts",
      "const known = this.newestCommit;",
      "const known = this.#record.branch?.isAlone ? undefined : this.newestCommit;",
    ),
  },
  {
    name: "empty-majority-begins",
    defect: "empty disks begin a new ensemble beside a server that has served in a quorum",
    override: { ...only("wipe"), absenceChance: 1, bootstrap: "automatic" },
    edits: edit(otherVoters, "areLooking && holders.every(isSeed)", "areLooking"),
  },
];
