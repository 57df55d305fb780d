/** Defects in hand-overs of the leadership, which harm clients, requests and sessions. */
import { calmHandOvers, failingHandOvers, handOvers } from "./circumstances.ts";
import type { Mutation } from "./mutation.ts";

const handOver = "src/zab/leading/hand-over.ts";
const sessions = "src/server/sessions/session-service.ts";
const processor = "src/server/requests/request-processor.ts";
/** A move record would hide the lack of SESSION MOVED. */
const withoutMoveRecords = { file: processor, find: "txn.cxid === MOVE_CXID", replace: "false" };

export const handOverMutations: readonly Mutation[] = [
  {
    name: "moved-untold",
    defect: "servers are not told that a session has left them",
    seenIn: "decision 0007",
    override: handOvers,
    edits: [
      withoutMoveRecords,
      {
        file: sessions,
        find: "    if (before !== owner) this.#host.sessionMoved(sessionId, owner, before);\n",
        replace: "    void before;\n",
      },
    ],
  },
  {
    name: "moved-untold-at-first",
    defect: "only a known former server is told that a session has left it",
    seenIn: "decision 0007",
    override: handOvers,
    edits: [
      withoutMoveRecords,
      {
        file: "src/server/requests/request-router.ts",
        find: "before === undefined ? link !== owner : link === before",
        replace: "link === before",
      },
    ],
  },
  {
    name: "parked-lost",
    defect: "requests that waited for a hand-over are lost when nothing comes of it",
    seenIn: "decision 0007",
    override: failingHandOvers,
    edits: [
      {
        file: handOver,
        find: "      if (this.#learners.get(link) !== undefined)\n",
        replace: "      if (this.#learners.get(link) === undefined)\n",
      },
    ],
  },
  {
    name: "watches-forgotten",
    defect: "the watches of clients that wait for the next leader are forgotten",
    seenIn: "decision 0007",
    override: handOvers,
    edits: [
      {
        file: processor,
        find: "    this.#roles.change(event);\n",
        replace:
          "    this.#roles.change(event);\n" +
          "    if (!serving) this.#watches = new WatchTable();\n" +
          "    if (!serving) this.#reads = this.#createReads();\n",
      },
    ],
  },
  {
    name: "old-deadlines",
    defect: "a server that leads again goes by what it knew of sessions before it handed over",
    seenIn: "own rule: a session lives while its client does",
    override: calmHandOvers,
    edits: [
      {
        file: sessions,
        find:
          "    this.#leading = new LeaderSessions(this.#options.tickTimeMs, this.#clock);\n" +
          "    this.#leading.trackAll(sessions);\n",
        replace:
          "    const self = this as unknown as { last?: LeaderSessions };\n" +
          "    self.last ??= new LeaderSessions(this.#options.tickTimeMs, this.#clock);\n" +
          "    const known = self.last;\n" +
          "    known.trackAll(new Map([...sessions].filter(([id]) => !known.has(id))));\n" +
          "    this.#leading = known;\n",
      },
    ],
  },
];
