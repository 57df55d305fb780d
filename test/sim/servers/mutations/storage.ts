/** Defects in storage: when data is durable, and how recovery treats it. */
import {
  losingLeaders,
  lostDiskInLag,
  powerCuts,
  restless,
  rottenDisks,
  rottenLogInLag,
  rottenSnapshots,
} from "./circumstances.ts";
import type { Mutation } from "./mutation.ts";

const replica = "src/server/replica/replica.ts";
const replacement = "src/server/replica/state-replacement.ts";

export const storageMutations: readonly Mutation[] = [
  {
    name: "no-sync",
    defect: "writes of the log are called durable before they are",
    seenIn: "own rule: acknowledged means durable",
    override: powerCuts,
    edits: [
      {
        file: "src/storage/folders/node-files.ts",
        find: "(WRITES_CAN_SYNC ? O_DSYNC : 0)",
        replace: "0",
      },
    ],
  },
  {
    name: "name-not-synced",
    defect: "a new log file's name is not made durable",
    seenIn: "OSDI '14, Pillai et al.",
    // A snapshot would sync the directory too.
    override: { ...powerCuts, snapCount: 100_000, txnLogLimitKb: 1 },
    edits: [
      {
        file: "src/storage/log/log-file-writer.ts",
        find: "    await folder.sync();\n",
        replace: "",
      },
    ],
  },
  {
    name: "rename-before-sync",
    defect: "a snapshot or epoch file is renamed before its bytes are synced",
    seenIn: "OSDI '14, Pillai et al.",
    override: powerCuts,
    edits: [
      { file: "src/storage/folders/folder.ts", find: "    await opened.sync();\n", replace: "" },
    ],
  },
  {
    name: "initialize-comes-back",
    defect: "the file that lets an empty disk vote comes back with a loss of power",
    seenIn: "decision 0008",
    override: { ...lostDiskInLag, isInitialised: true },
    edits: [
      {
        file: "src/server/load-from-disk.ts",
        find: "await dataFolder.removeInOrder([INITIALISE_NAME])",
        replace: "await dataFolder.remove(INITIALISE_NAME)",
      },
    ],
  },
  {
    name: "empty-disk-votes",
    defect: "a replaced disk votes at once, and elects a server that lags",
    seenIn: "ZooKeeper, with its default settings",
    override: { ...lostDiskInLag, isInitialised: false },
    edits: [
      {
        file: "src/server/replica/volume.ts",
        find: "found.mayBeginEmpty && (found.isInitial || !hasOtherVoters(config))",
        replace: "found.mayBeginEmpty",
      },
    ],
  },
  {
    name: "tail-in-tree",
    defect: "after a cut the tree keeps what was cut off the log",
    seenIn: "ZOOKEEPER-3023, 2845",
    override: restless,
    edits: [
      {
        file: replacement,
        find: "    return this.#reload();\n  }\n\n  /** Resolves",
        replace:
          "    const { load } = this.#options;\n" +
          "    const { recovered } = await untilSpace(() => loadState(storage, load));\n" +
          "    return recovered.lastZxid;\n  }\n\n  /** Resolves",
      },
    ],
  },
  {
    name: "snapshot-in-memory",
    defect: "a snapshot from the leader is taken into memory and not onto the disk",
    seenIn: "ZOOKEEPER-3642",
    override: restless,
    edits: [
      {
        file: replacement,
        find: "      await untilSpace(() => snapshots.install(receipt, isUnproven));\n",
        replace:
          "      for await (const piece of receipt.pieces()) void [piece, snapshots, untilSpace];\n",
      },
    ],
  },
  {
    name: "undecided-snapshot",
    defect: "a snapshot shows transactions that are not decided",
    seenIn: "decision 0003",
    override: losingLeaders,
    edits: [
      // Otherwise only the DIFF of a winner that fails brings them into the tree, which is rare.
      {
        file: "src/server/replica/replica.ts",
        find: "if (endsRole) this.undecided.add(run);",
        replace: "if (false);",
      },
      {
        file: replica,
        find: "    if (!this.peer.isServing && !isOnlyVoting) this.#snapshots.cancel();\n",
        replace: "",
      },
      {
        file: replica,
        find: "      this.#snapshots.logged(1, end - start);",
        replace: "      this.#snapshots.applied(this.tree, end - start);",
      },
    ],
  },
  {
    name: "damage-as-end",
    defect: "a damaged record is taken as the end of the log, wherever it is",
    seenIn: "decision 0009",
    override: rottenLogInLag,
    edits: [
      {
        file: "src/storage/log/log-file-reader.ts",
        find: "if (isTorn) return scan(reason);",
        replace: "if ((await view.isTornAt(offset)) || offset > 0) return scan(reason);",
      },
    ],
  },
  {
    name: "last-damage-as-end",
    defect: "damage to the last record is taken for a torn end",
    seenIn: "this server, found here",
    override: rottenLogInLag,
    edits: [
      {
        file: "src/storage/log/torn-tail-format.ts",
        find: "if (isWrittenToItsEnd(bytes.subarray(0, missingAt))) return false;",
        replace: "void isWrittenToItsEnd;",
      },
    ],
  },
  {
    name: "log-unchecked",
    defect: "checksums of the log are not looked at",
    seenIn: "own rule: what is read is checked",
    override: rottenDisks,
    edits: [
      {
        file: "src/storage/log/log-format.ts",
        find: "if (adler32(payload) !== sum) {",
        replace: "if (adler32(payload) !== sum && sum === 1) {",
      },
    ],
  },
  {
    name: "snapshot-unchecked",
    defect: "checksums of snapshots are not looked at",
    seenIn: "own rule: what is read is checked",
    override: rottenSnapshots,
    edits: [
      {
        file: "src/storage/snapshots/snapshot-format.ts",
        find: "      bytes.readUInt32BE(at + 4) === expected &&\n",
        replace: "",
      },
    ],
  },
  {
    name: "damaged-disk-votes",
    defect: "a server votes whose damaged history was moved aside",
    seenIn: "decision 0009",
    override: rottenLogInLag,
    edits: [
      {
        file: "src/server/replica/load-state.ts",
        find: "if (isEmpty && (!options.mayBeginEmpty || storage.isQuarantined)) {",
        replace: "if (isEmpty && !options.mayBeginEmpty && !storage.isQuarantined) {",
      },
      {
        file: "src/server/load-from-disk.ts",
        find: "load.mayBeginEmpty && !storage.isQuarantined",
        replace: "(load.mayBeginEmpty || storage.isQuarantined)",
      },
      {
        file: "src/server/replica/volume.ts",
        find: "(found.isInitial || !hasOtherVoters(config))",
        replace: "(found.isInitial || !hasOtherVoters(config) || storage.isQuarantined)",
      },
    ],
  },
];
