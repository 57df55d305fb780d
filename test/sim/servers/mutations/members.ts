/** Defects in changes of the members. */
import { changingMembers, newVoterAhead } from "./circumstances.ts";
import { withoutAssertions, type Mutation } from "./mutation.ts";

const proposals = "src/zab/leading/proposals.ts";

export const memberMutations: readonly Mutation[] = [
  {
    name: "old-quorum-alone",
    defect: "a reconfiguration is committed by a quorum of the old voters alone",
    seenIn: "own rule: a change of members takes both quorums",
    override: changingMembers,
    edits: [
      withoutAssertions,
      {
        file: proposals,
        find: "next, voters: this.#context.voters });",
        replace: "next, voters: this.#context.configs.electors });",
      },
    ],
  },
  {
    name: "new-quorum-alone",
    defect: "a reconfiguration is committed by a quorum of the new voters alone",
    seenIn: "own rule: a change of members takes both quorums",
    override: changingMembers,
    edits: [
      {
        file: "src/zab/configurations.ts",
        find: "return new Voters([this.#active, seen], this.#options.rule);",
        replace: "return new Voters([seen], this.#options.rule);",
      },
    ],
  },
  {
    name: "proposal-unheard",
    defect: "a server that lacks a proposed configuration follows no new voter",
    seenIn: "this server, found here",
    override: newVoterAhead,
    edits: [
      {
        file: "src/zab/election/election.ts",
        find: "this.#hear(notification.proposedConfig ?? null)",
        replace: "this.#hear(null)",
      },
    ],
  },
  {
    name: "any-version",
    defect: "the version that a reconfiguration names is not looked at",
    seenIn: "own rule: a change of members is a compare-and-set",
    override: changingMembers,
    edits: [
      {
        file: "src/tree/writes/next-config.ts",
        find: "if (fromVersion !== -1n && fromVersion !== current.version) return ErrorCode.badVersion;",
        replace: "void fromVersion;",
      },
    ],
  },
  {
    name: "proposed-forgotten",
    defect: "a proposed configuration in the log is forgotten with a restart",
    seenIn: "own rule: a change of members takes both quorums",
    override: changingMembers,
    edits: [
      {
        file: "src/server/reconfig/starting-configs.ts",
        find: "return seen !== undefined && seen.version > active.version ? seen : undefined;",
        replace: "return seen !== undefined && seen.version < active.version ? seen : undefined;",
      },
    ],
  },
];
