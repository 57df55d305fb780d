/** Defects that are planted in `src/backup/`, to show that the simulator sees them. */
import type { Edit } from "../machine/substitution.ts";

export interface Defect {
  readonly name: string;
  /** The rules of which one must notice it. */
  readonly rules: readonly string[];
  readonly edits: readonly Edit[];
}

const edit = (file: string, find: string, replace: string): Edit => {
  return { file: `src/backup/${file}.ts`, find, replace };
};

export const defects: readonly Defect[] = [
  {
    name: "end-is-any-time",
    rules: ["wrong"],
    edits: [edit("point-in-time/plan-restore", "if (isEnd || isQuiet)", "if (true)")],
  },
  {
    name: "clocks-never-go-back",
    rules: ["wrong"],
    edits: [edit("point-in-time/plan-restore", "  rejectAmbiguousTime(known, timeMs);\n", "")],
  },
  {
    name: "latest-is-what-is-left",
    rules: ["wrong"],
    edits: [
      edit(
        "point-in-time/plan-restore",
        "findKnownEnd(archive));",
        "ranges.at(-1)?.to.zxid ?? 0n);",
      ),
    ],
  },
  {
    name: "holes-are-bridged",
    rules: ["wrong", "refused"],
    edits: [edit("archive/recovery-ranges", "if (!skipsHoles) break;", "")],
  },
  {
    name: "no-older-base",
    rules: ["refused"],
    edits: [
      edit("point-in-time/read-tree", "if (!reader.archive.isPart) throw error;", "throw error;"),
    ],
  },
  {
    name: "zxids-prove-a-history",
    rules: ["mixed", "wrong", "stuck"],
    edits: [
      edit(
        "archiver/prove-history",
        ' && found.timeMs === end.timeMs) return "same"',
        ') return "same"',
      ),
    ],
  },
  {
    name: "any-snapshot-continues",
    rules: ["mixed"],
    edits: [
      edit("archiver/archive-link", "this.place.proof?.evaluate(writer.stamps) ?? null", "null"),
    ],
  },
  {
    name: "a-copy-is-the-original",
    rules: ["mixed", "split"],
    edits: [edit("archiver/prove-history", "if (hasOtherMembers(origin, leader))", "if (false)")],
  },
  {
    name: "only-the-log-counts",
    rules: ["sequence"],
    edits: [edit("restore/read-for-restore", "if (base.exactFrom <= end) continue;", "continue;")],
  },
  {
    name: "prune-cuts-the-log-of-its-base",
    rules: ["pruned"],
    edits: [
      edit(
        "maintenance/plan-pruning",
        "({ last }) => last.zxid <=",
        "({ previous }) => previous <=",
      ),
    ],
  },
  {
    name: "prune-trusts-its-base",
    rules: ["pruned"],
    edits: [edit("maintenance/prune", "if (damage.length === 0) return plan;", "return plan;")],
  },
  {
    name: "merging-removes-too-much",
    rules: ["pruned"],
    edits: [edit("maintenance/merge-segments", "names = shorter.map(", "names = parts.map(")],
  },
  {
    name: "verify-reads-only-what-it-needs",
    rules: ["unnamed"],
    edits: [edit("maintenance/verify-archive", "  await readOthers(reader, read);\n", "")],
  },
];
