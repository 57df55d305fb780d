/**
 * Finds what an import would break in ClickHouse. The schema version of a replicated table is the
 * version of its znode `metadata`, which an import cannot set. Each replica has a copy as text.
 */
import type { SubtreeTable } from "./subtree-table.ts";

const REPLICA_VERSION = /^(.*)\/replicas\/[^/]+\/metadata_version$/u;
const FLAGS = "/keeper/feature_flags";
const LISTED_MAX = 10;

export interface ImportOutcome {
  /** The rows of the subtree. */
  readonly rows: Iterable<number>;
  readonly table: SubtreeTable;
  pathOf(row: number): string;
  /** Whether the import creates the znode, or changes its data. */
  writes(row: number): boolean;
  versionAfter(row: number): number;
}

export function findClickHouseWarnings(outcome: ImportOutcome): string[] {
  const { rows, table } = outcome;
  const warnings: string[] = [];
  /** By the row of `metadata`: the newest version that a replica expects. */
  const expected = new Map<number, number>();
  for (const row of rows) {
    const path = table.subpathAt(row);
    if (path.endsWith("/feature_flags") && outcome.pathOf(row) === FLAGS && outcome.writes(row)) {
      const advice = "Delete '/keeper', and export ClickHouse's own paths only";
      warnings.push(`'${FLAGS}' makes ClickHouse use features of another server. ${advice}`);
    }
    const [, home] = path.endsWith("/metadata_version") ? (REPLICA_VERSION.exec(path) ?? []) : [];
    const schema = home === undefined ? undefined : table.find(`${home}/metadata`)?.row;
    const text = schema === undefined ? "" : String(table.at(row).data);
    if (schema === undefined || !/^\d+$/u.test(text) || !outcome.writes(schema)) continue;
    expected.set(schema, Math.max(Number(text), expected.get(schema) ?? 0));
  }
  const broken = [...expected].filter(([row, version]) => version !== outcome.versionAfter(row));
  if (broken.length === 0) return warnings;
  const paths = broken.slice(0, LISTED_MAX).map(([row]) => outcome.pathOf(table.parentOf(row)));
  const more = broken.length > LISTED_MAX ? ` and ${broken.length - LISTED_MAX} more` : "";
  const problem = "altered ClickHouse tables lose their schema version, which is a znode version";
  const advice = "Before ClickHouse starts, delete their znodes; then run SYSTEM RESTORE REPLICA";
  return [...warnings, `${problem}: ${paths.join(", ")}${more}. ${advice}`];
}
