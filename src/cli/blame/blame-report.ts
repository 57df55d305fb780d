/** The result of `ensemble blame`, and its text for people. */
import type { Cause, TxnFilter } from "../../backup/index.ts";
import { countOf, formatCount, formatDuration } from "../../base/index.ts";
import { escapeForTerminal } from "../../system/index.ts";
import { formatHex } from "../../wire/index.ts";
import { describeRecoveryPoint, type ShownRecoveryPoint } from "../backup/recovery-point-text.ts";
import { formatFields, timeText } from "../shared/history/format-txn.ts";
import type { Paint } from "../shared/output/output.ts";

export interface BlameReport {
  readonly path: string;
  /** The first and the last transaction that were read; null if there is none. */
  readonly searched: { readonly from: ShownRecoveryPoint; readonly to: ShownRecoveryPoint } | null;
  /** A message for each part of the history that could not be read. */
  readonly gaps: readonly string[];
  readonly deletionCount: number;
  readonly deletions: readonly ShownDeletion[];
}

export interface ShownNodes {
  /** The lowest node that is at or above all deleted nodes. */
  readonly root: string;
  readonly isRootDeleted: boolean;
  readonly nodeCount: number;
  readonly ephemeralCount: number;
  /** The nodes that an undo returns. */
  readonly persistentCount: number;
  readonly from: ShownRecoveryPoint;
  readonly to: ShownRecoveryPoint;
}

export interface ShownDeletion extends ShownNodes {
  readonly cause: Cause;
  /** Null if the servers have deleted the nodes by themselves. */
  readonly session: ShownSession | null;
  /** The deletion of a node above the path, which this one is a part of. */
  readonly partOf: ShownNodes | null;
  /** The last transaction, as `inspect log` prints it. */
  readonly transaction: Record<string, unknown>;
  /** The command that brings the nodes back; null if none can. */
  readonly undo: string | null;
  /** The path that it exports: the deletion's root, or an ancestor that is gone too. */
  readonly undoRoot: string;
}

export interface ShownSession {
  readonly id: bigint;
  /** The low byte of the id of the server that opened it. */
  readonly server: number;
  /** Null if the search has not found it. */
  readonly began: string | null;
  readonly ended: string | null;
  readonly timeoutMs: number | null;
  readonly ephemerals: readonly string[];
}

export interface BlameContext extends Pick<TxnFilter, "since" | "until"> {
  readonly nowMs: number;
  /** The command that checks the files of the history. */
  readonly verify: string;
  /** Whether the history goes on after the searched range. */
  readonly hasLater: boolean;
}

/** A history whose last transaction is older than this may no longer be written. */
const RECENT_MS = 60_000;

const causes: Readonly<Record<Cause, string>> = {
  request: "by a client",
  sessionClosed: "because a client closed its session",
  sessionExpired: "because a session expired",
  nodeExpired: "by the servers: an empty container, or an expired TTL",
};

export function formatBlame(report: BlameReport, context: BlameContext, paint: Paint): string[] {
  const { searched, gaps, deletionCount, deletions } = report;
  const lines = deletions.flatMap((deletion) => [...formatDeletion(deletion, paint), ""]);
  if (deletions.length === 0) lines.push(...describeNone(report, context));
  const more = deletionCount - deletions.length;
  if (more > 0) lines.push(`${formatCount(more)} more, none of them larger: see --limit, --since.`);
  lines.push(
    searched === null
      ? "The history has no transaction."
      : `Searched from ${describeRecoveryPoint(searched.from)} ` +
          `to ${describeRecoveryPoint(searched.to)}${describeRange(context)}.`,
    ...gaps.map((gap) => `${paint("warning", "Warning:")} ${gap}.`),
  );
  const ageMs = searched === null ? 0 : context.nowMs - Date.parse(searched.to.time);
  if (ageMs > RECENT_MS && !context.hasLater) {
    lines.push(`This history ends ${formatDuration(ageMs)} ago. Later changes are not in it.`);
  }
  return lines;
}

/** More than the range is read, so a deletion among the searched transactions may be left out. */
function describeRange({ since, until }: BlameContext): string {
  const ends = [
    ...(since === undefined ? [] : [`since ${timeText(since)}`]),
    ...(until === undefined ? [] : [`until ${timeText(until)}`]),
  ];
  return ends.length === 0 ? "" : `, but only for deletions ${ends.join(" and ")}`;
}

function describeNone({ path, gaps }: BlameReport, { verify }: BlameContext): string[] {
  if (gaps.length === 0) return [`Found no deletion of '${path}' or of a node below it.`];
  return [
    `Cannot tell whether '${path}' or a node below it was deleted: the history is incomplete.`,
    `The readable part has no such deletion. To check the files: ${verify}`,
  ];
}

function formatDeletion(deletion: ShownDeletion, paint: Paint): string[] {
  const { cause, session, partOf, transaction, nodeCount } = deletion;
  const verb = nodeCount === 1 ? "was" : "were";
  const rows = [
    ["When", ...describeSpan(deletion)],
    ["Part of", ...(partOf === null ? [] : [describeNodes(partOf), ...describeSpan(partOf)])],
    ["Session", ...(session === null ? [] : describeSession(session))],
    ["Who", ...(session === null ? [] : describeWho(session))],
    ["Logged", formatFields(transaction)],
    ["Undo", ...describeUndo(deletion)],
  ];
  return [
    paint("strong", escape(`${describeNodes(deletion)} ${verb} deleted ${causes[cause]}`)),
    ...rows.flatMap(([label = "", ...texts]) =>
      texts.map((text, index) => `  ${(index === 0 ? label : "").padEnd(9)}${escape(text)}`),
    ),
  ];
}

function describeNodes({ root, isRootDeleted, nodeCount }: ShownNodes): string {
  const below = isRootDeleted ? nodeCount - 1 : nodeCount;
  const nodes = `${countOf(below, "node")} below`;
  if (!isRootDeleted) return `${nodes} '${root}'`;
  return below === 0 ? `'${root}'` : `'${root}' and ${nodes} it`;
}

function describeSpan({ from, to }: ShownNodes): string[] {
  if (from.zxid === to.zxid) return [describeRecoveryPoint(from)];
  return [`${describeRecoveryPoint(from)} to ${describeRecoveryPoint(to)}`];
}

function describeSession({ id, server, began, ended, timeoutMs }: ShownSession): string[] {
  const timeout = timeoutMs === null ? "" : `, with a timeout of ${formatDuration(timeoutMs)}`;
  const end = ended === null ? "still open at the end of this search" : `ended ${ended}`;
  return [
    `${formatHex(id)}, opened on server ${server}${timeout}`,
    `began ${began ?? "before this search"}, ${end}`,
  ];
}

function describeWho({ id, server, ephemerals }: ShownSession): string[] {
  const owned = ephemerals.map((path) => `'${path}'`).join(", ");
  return [
    ...(ephemerals.length === 0 ? [] : [`The session owned ${owned}.`]),
    `Transactions record no user or address. With audit.enable=true, server ${server} has both:`,
    `grep session=${formatHex(id)} zookeeper_audit*.log*`,
  ];
}

function describeUndo({ undo, partOf, ...own }: ShownDeletion): string[] {
  const { persistentCount, ephemeralCount } = partOf ?? own;
  if (undo !== null) return [undo, "Add -s with your servers, and --dry-run to preview."];
  if (persistentCount > 0)
    return ["This history has no copy of the data from before the deletion."];
  if (ephemeralCount > 0) return ["Only a client can recreate ephemeral znodes."];
  return ["Nothing is lost: the same transaction created these znodes."];
}

function escape(text: string): string {
  return escapeForTerminal(Buffer.from(text));
}
