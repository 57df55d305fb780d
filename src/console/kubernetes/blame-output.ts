/** Reads what `ensemble blame --json` prints. */
import * as v from "valibot";
import type { RecentDeletions } from "../../backup/index.ts";
import { TIME, ZXID } from "../../subtree/index.ts";

const POINT = v.object({ zxid: ZXID, time: TIME });
const NODES = v.object({ root: v.string(), persistentCount: v.number(), from: POINT, to: POINT });
const SESSION = v.object({ id: ZXID });
const DELETION = v.object({
  ...NODES.entries,
  session: SESSION,
  undoRoot: v.string(),
  partOf: v.nullable(NODES),
});
const REPORT = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    gaps: v.array(v.string()),
    deletionCount: v.number(),
    deletions: v.array(DELETION),
  }),
);

/** Returns null for any other line. */
export function parseBlame(line: string): RecentDeletions | null {
  const report = v.safeParse(REPORT, line);
  if (!report.success) return null;
  const { gaps, deletionCount: count } = report.output;
  const deletions = report.output.deletions.map(({ session, undoRoot, partOf, ...own }) => {
    return { ...nodesOf(own), session: session.id, undoRoot, partOf: partOf && nodesOf(partOf) };
  });
  return { deletions, count, gaps };
}

function nodesOf({ root, persistentCount, from, to }: v.InferOutput<typeof NODES>) {
  return { root, nodeCount: persistentCount, first: from.zxid, last: to.zxid, timeMs: from.time };
}
