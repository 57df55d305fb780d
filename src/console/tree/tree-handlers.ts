/** The handlers for the calls of the Tree page. */
import type { treeCalls } from "../api/tree.ts";
import type { Handlers } from "../handler.ts";
import { deleteNodes, previewDeletion } from "./delete-nodes.ts";
import { createNode, setAcl, setValue } from "./edit-node.ts";
import { followNode } from "./follow-node.ts";
import { followRows } from "./follow-rows.ts";
import { search } from "./search.ts";

export const treeHandlers: Handlers<typeof treeCalls> = {
  followRows,
  followNode,
  searchNames: (input, context) => search(input, context, false),
  searchValues: (input, context) => search(input, context, true),
  createNode,
  setValue,
  setAcl,
  previewDeletion,
  deleteNodes,
};
