/** Defects of linearizable reads. */
import { calmBursts, deposedReaders, lateRounds } from "./circumstances.ts";
import type { Mutation } from "./mutation.ts";

const seenIn = "own rule: linearizable reads";
const file = "src/server/requests/read-rounds.ts";
const calmReads = { ...calmBursts, isLinearizable: true };

export const readMutations: readonly Mutation[] = [
  {
    name: "leader-reads-alone",
    defect: "a deposed leader answers linearizable reads",
    seenIn,
    override: deposedReaders,
    edits: [
      {
        file: "src/server/requests/request-processor.ts",
        find: "live.hasLinearizableReads ?",
        replace: "live.hasLinearizableReads && this.leading === undefined ?",
      },
    ],
  },
  {
    name: "round-joined-late",
    defect: "a read joins a round that has left already",
    seenIn,
    override: lateRounds,
    edits: [
      {
        file,
        find: "    this.#open = undefined;\n    this.#leader.catchUp(() => {\n",
        replace:
          "    this.#leader.catchUp(() => {\n      if (this.#open === round) this.#open = undefined;\n",
      },
    ],
  },
  {
    name: "write-before-round",
    defect: "a write goes to the leader before the round of an earlier read",
    seenIn,
    override: calmReads,
    edits: [{ file, find: "=== true) this.send();", replace: "=== true) return;" }],
  },
];
