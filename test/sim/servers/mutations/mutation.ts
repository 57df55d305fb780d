/** The type of planted defects, and an edit that several share. */
import type { Edit } from "../../machine/substitution.ts";
import type { SimOptions } from "../options.ts";

/** A defect that is planted in the source when the simulator loads it. */
export interface Mutation {
  readonly name: string;
  /** The behaviour of the broken server. */
  readonly defect: string;
  /** Where the defect was seen: in a bug report, in a paper, or as a breach of our own rules. */
  readonly seenIn: string;
  readonly edits: readonly Edit[];
  /** Options that override those drawn from a seed, if the defect needs rare circumstances. */
  readonly override?: Partial<SimOptions>;
}

/** For a defect that tests the simulator's own checks, if an assertion would notice it first. */
export const withoutAssertions: Edit = {
  file: "src/base/assert.ts",
  find: "if (!condition) throw",
  replace: "if (false) throw",
};
