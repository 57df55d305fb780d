/** The former place of the dump of a tree. New tests import it from `test/support/`. */
export { dumpTree, formatDump } from "../../support/checks/tree-dump.ts";
