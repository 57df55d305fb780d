/** The calls of the Tree page. */
import * as v from "valibot";
import { nodePath, returns, type Calls, type Unavailable } from "./call.ts";

export interface Row {
  readonly path: string;
  /** 0 for the root. */
  readonly depth: number;
  /** The 1-based position among the siblings, and their count. */
  readonly place: number;
  readonly siblings: number;
  readonly children: number;
  readonly bytes: number;
  readonly isEphemeral: boolean;
  readonly isOpen: boolean;
  /** A preview of the value; null if it is large, binary or unreadable. */
  readonly preview: string | null;
  /** Why the node cannot be read or listed. */
  readonly problem: string | null;
}

/** A window of rows in the expanded tree. */
export interface RowWindow {
  readonly total: number;
  readonly from: number;
  readonly rows: readonly Row[];
  /** The index of the selected node's row; null if it has none. */
  readonly selected: number | null;
}

/** A browser's text field has only LF. `crlf` is text whose lines end with CR LF in the node. */
const value = v.object({ encoding: v.picklist(["text", "crlf", "base64"]), content: v.string() });
export type Value = v.InferInput<typeof value>;

const aclEntry = v.object({
  scheme: v.pipe(v.string(), v.nonEmpty("Expected a scheme, such as world or digest")),
  id: v.string(),
  perms: v.pipe(v.string(), v.regex(/^[cdrwa]*$/u, "Expected letters of 'cdrwa'")),
});
export type AclEntry = v.InferInput<typeof aclEntry>;

export interface NodeView {
  readonly path: string;
  /** The zxid of the creation. A node that is created again has another one. */
  readonly created: string;
  readonly createdMs: number;
  readonly changed: string;
  readonly changedMs: number;
  readonly version: number;
  readonly aclVersion: number;
  readonly childVersion: number;
  readonly bytes: number;
  readonly children: number;
  /** The session of an ephemeral node. */
  readonly owner: string | null;
  readonly value: Value | Unavailable;
  readonly acl: readonly AclEntry[] | Unavailable;
}

export interface SearchStep {
  /** The matches since the step before. */
  readonly matches: readonly { readonly path: string; readonly excerpt: string | null }[];
  readonly visited: number;
  /** Nodes whose ACL denies the search. */
  readonly denied: number;
  /** Null while the search runs. */
  readonly end: "complete" | "enough" | null;
}

export interface DeletionPlan {
  readonly nodes: number;
  readonly ephemerals: number;
  /** A hash that identifies exactly these nodes, with the versions of their values and ACLs. */
  readonly fingerprint: string;
}

const count = v.pipe(v.number(), v.integer(), v.minValue(0));
const read = { path: nodePath, created: v.string(), version: v.pipe(v.number(), v.integer()) };
const search = v.object({ path: nodePath, text: v.pipe(v.string(), v.nonEmpty()) });

export const treeCalls = {
  followRows: {
    needs: "look",
    input: v.object({
      open: v.pipe(v.array(nodePath), v.maxLength(500)),
      selected: nodePath,
      from: count,
      count: v.pipe(count, v.maxValue(300)),
    }),
    result: returns<RowWindow>(),
  },
  followNode: {
    needs: "look",
    input: v.object({ path: nodePath }),
    result: returns<NodeView | null>(),
  },
  searchNames: { needs: "look", input: search, result: returns<SearchStep>() },
  searchValues: { needs: "read", input: search, result: returns<SearchStep>() },
  createNode: {
    needs: "edit",
    input: v.object({ path: nodePath, value, isSequential: v.boolean(), isOpen: v.boolean() }),
    result: returns<{ readonly path: string }>(),
    logged: ["path"],
  },
  setValue: {
    needs: "edit",
    input: v.object({ ...read, value }),
    result: returns<{ readonly version: number }>(),
    logged: ["path", "version"],
  },
  setAcl: {
    needs: "edit",
    input: v.object({
      ...read,
      acl: v.pipe(v.array(aclEntry), v.nonEmpty("Expected at least one entry")),
    }),
    result: returns<{ readonly version: number }>(),
    logged: ["path", "version"],
  },
  previewDeletion: {
    needs: "look",
    input: v.object({ path: nodePath }),
    result: returns<DeletionPlan>(),
  },
  deleteNodes: {
    needs: "edit",
    input: v.object({ path: nodePath, fingerprint: v.string() }),
    result: returns<{ readonly deleted: number }>(),
    logged: ["path"],
  },
} satisfies Calls;
