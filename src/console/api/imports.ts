/** The calls that export nodes, and import them from a file or a backup. */
import * as v from "valibot";
import { when, type Step } from "./backups.ts";
import { nodePath, returns, type Calls } from "./call.ts";

const importRequest = v.object({
  from: v.variant("kind", [
    v.object({ kind: v.literal("file"), name: v.pipe(v.string(), v.maxLength(1000)) }),
    v.object({ kind: v.literal("backup"), when }),
  ]),
  /** The bytes of the file, as Base64. They are not in `from`, which is logged. */
  content: v.optional(v.string()),
  /** Null for the path that the file names, and for everything in a backup. */
  path: v.nullable(nodePath),
  /** `missing` only creates nodes, `overwrite` also changes them, `exact` also deletes others. */
  mode: v.picklist(["missing", "overwrite", "exact"]),
  /** True if the counters of sequential nodes are raised to what they were. */
  counters: v.boolean(),
});
export type ImportRequest = v.InferInput<typeof importRequest>;

export interface Counts {
  readonly created: number;
  readonly changed: number;
  readonly deleted: number;
  readonly unchanged: number;
  /** Nodes that stay although the file or the backup does not have them. */
  readonly extra: number;
  /** Existing nodes that stay although their value or ACL differs. */
  readonly differing: number;
}

/** A value or an ACL, as one short line. */
export interface Excerpt {
  /** Null if the value is not text. */
  readonly text: string | null;
  /** The size of a value; null for an ACL and for a counter. */
  readonly bytes: number | null;
}

export interface Change {
  readonly type: "create" | "setData" | "setAcl" | "raise" | "delete";
  readonly path: string;
  readonly before: Excerpt | null;
  readonly after: Excerpt | null;
}

export interface Comparison extends Counts {
  readonly path: string;
  /** The point in time of the file or the backup. */
  readonly zxid: string;
  readonly timeMs: number;
  readonly isConsistent: boolean;
  /** False if the file does not say which znodes are containers or have a TTL. */
  readonly hasKinds: boolean;
  /** The first of the `differing` nodes. `after` is what the file or the backup has. */
  readonly differences: readonly Change[];
  /** The first changes of each type, the most destructive type first. */
  readonly changes: readonly Change[];
  /** The number of changes that are not listed. */
  readonly unlisted: number;
  /** Protected nodes that keep their ACLs, because the import would open them. */
  readonly keptAcls: number;
  /** What the import breaks for the applications that own the nodes. */
  readonly warnings: readonly string[];
  /** A hash of all changes, including the old and new values. */
  readonly fingerprint: string;
}

export interface Imported extends Counts {
  /** The first of the `differing` nodes. */
  readonly differingPaths: readonly string[];
}

export interface Exported {
  readonly nodeCount: number;
  readonly ephemeralCount: number;
  readonly isConsistent: boolean;
  /** False if container and TTL znodes are persistent in the file. */
  readonly hasKinds: boolean;
}

export const importCalls = {
  /** Reads the running servers if `when` is null. The file comes in pieces before the end. */
  exportNodes: {
    needs: "read",
    input: v.object({
      path: nodePath,
      when: v.nullable(when),
      allowsInconsistent: v.optional(v.boolean()),
    }),
    result: returns<Step<Exported> | { readonly text: string }>(),
  },
  compareImport: { needs: "read", input: importRequest, result: returns<Step<Comparison>>() },
  importNodes: {
    needs: "edit",
    input: v.object({ ...importRequest.entries, fingerprint: v.string() }),
    result: returns<Step<Imported>>(),
    logged: ["from", "path", "mode"],
  },
} satisfies Calls;
