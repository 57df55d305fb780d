/**
 * Moves a subtree in one transaction, which deletes the originals and creates the copies. The
 * transaction fails as a whole if somebody else has changed the subtree since it was read:
 *
 * - New data has another version than the one that the deletion names.
 * - A new child keeps its parent from being deleted.
 * - A node that was deleted and created again may have the same version with other data. So each
 *   leaf gets an ephemeral child, a pin, before the data is read. Nobody can delete a node without
 *   deleting a pin first, and the transaction fails if a pin is missing.
 */
import { EnsembleError } from "../../../base/index.ts";
import { MultiError, ZkError, deleteForSure } from "../../../client/index.ts";
import type { TransactionOp } from "../../../client/index.ts";
import { KINDS_UNKNOWN, NodeList, batchSteps, pathAt, subpathIn } from "../../../subtree/index.ts";
import { Target, describeCaveats, planImport } from "../../../subtree/index.ts";
import { isTemporaryPath, newPinName } from "../../../subtree/index.ts";
import type { ImportPlan, ImportStep, SubtreeNode } from "../../../subtree/index.ts";
import { parentPath, DEFAULT_JUTE_MAX_BYTES } from "../../../wire/index.ts";
import type { ShellContext } from "../shell-context.ts";
import { optionsOf, planTarget, readSource, type Transfer } from "./subtree-transfer.ts";

/** Bytes of an operation besides its path, data and ACL, at most: in a request, log or reply. */
const OP_BYTES = 90;

/** The transaction itself fails unless all nodes are still as they were read. */
const UNCHECKED = { allowsInconsistent: true };

type LiveNode = SubtreeNode & { readonly version: number };

/** Returns the number of nodes that were moved. @throws ZkError, EnsembleError */
export async function moveTree(context: ShellContext, transfer: Transfer): Promise<number> {
  const { client } = context;
  const { source, target } = transfer;
  if (subpathIn(source, target) !== null) throw refusal(source, `the target '${target}' is in it`);
  const {
    nodes: found,
    ephemeral,
    hasKinds,
  } = await readSource(context, "move", source, UNCHECKED);
  if (ephemeral !== undefined) {
    throw refusal(source, `'${pathAt(source, ephemeral)}' is an ephemeral znode`);
  }
  // A large subtree would not fit on the heap.
  const bytes = found.rows.reduce((sum, row) => sum + OP_BYTES + found.table.at(row).dataLength, 0);
  if (bytes > DEFAULT_JUTE_MAX_BYTES) throw tooLarge(source);
  const nodes = withVersions(found);
  const paths = nodes.map(({ subpath }) => pathAt(source, subpath));
  const parents = new Set(paths.map(parentPath));
  const pinName = newPinName();
  const pins = paths.filter((path) => !parents.has(path)).map((leaf) => `${leaf}/${pinName}`);
  const place = await Target.open(client, target);
  // Refuses what is too large, or a wrong target, before the first change.
  let move = await planMove(place, transfer, nodes, pins);
  const caveats = [
    ...(hasKinds ? [] : [KINDS_UNKNOWN]),
    ...describeCaveats(move.plan, "use setAcl"),
  ];
  for (const caveat of caveats) context.remark(`warning: ${caveat}`);
  if (transfer.dryRun) return nodes.length;
  try {
    await client.multi(pins.map((path) => ({ type: "create", path, mode: "ephemeral" })));
    move = await planMove(place, transfer, await readPinned(context, source, nodes), pins);
    await client.multi(move.ops);
  } catch (error) {
    await Promise.all(pins.map((pin) => deleteForSure(client, pin)));
    throw explain(error, transfer);
  }
  await setFinalAcls(place, move.plan);
  return nodes.length;
}

/** A transaction cannot take back the access with which it has filled read-only znodes. */
async function setFinalAcls(place: Target, plan: ImportPlan): Promise<void> {
  const failures: unknown[] = [];
  const left: string[] = [];
  const steps = plan.writes().filter((step) => step.type === "setAcl");
  await Promise.all(
    steps.map(({ path, node, aversion }) =>
      place.setAcl(path, node.acl, aversion).catch((error: unknown) => {
        failures.push(error);
        left.push(`'${path}'`);
      }),
    ),
  );
  const [cause] = failures;
  if (left.length === 0) return;
  if (!(cause instanceof ZkError)) throw cause;
  const entries = "the ACL entries from 'ip:0.0.0.0:' on";
  const reason = `all znodes were moved, but check and remove ${entries} of ${left.join(", ")}`;
  throw ZkError.because(cause.code, "finish the move to", { path: place.root, reason, cause });
}

/** Reads the nodes again. They keep the counters from before the pins, which have raised them. */
async function readPinned(
  context: ShellContext,
  source: string,
  nodes: readonly LiveNode[],
): Promise<LiveNode[]> {
  const { nodes: present } = await readSource(context, "move", source, UNCHECKED);
  const byPlace = new Map(withVersions(present).map((node) => [node.subpath, node]));
  return nodes.map(({ subpath, counter }) => {
    const node = byPlace.get(subpath);
    if (node === undefined) throw conflictError(source, pathAt(source, subpath));
    return { ...node, counter };
  });
}

function withVersions({ table, rows }: NodeList): LiveNode[] {
  return Array.from(rows, (row) => ({ ...table.nodeAt(row), version: table.at(row).version }));
}

async function planMove(
  place: Target,
  transfer: Transfer,
  nodes: readonly LiveNode[],
  pins: readonly string[],
): Promise<{ plan: ImportPlan; ops: TransactionOp[] }> {
  const { client } = place;
  const { source } = transfer;
  // The znodes stay as public as they are.
  const options = { ...optionsOf(transfer), allowsOpen: true };
  const compare = () => planImport(place, NodeList.of(nodes), options, () => undefined);
  const plan = await planTarget(client, "move", transfer, compare);
  const deletes = [
    ...pins.map((path) => ({ path, version: -1 })),
    ...nodes
      .toReversed()
      .map(({ subpath, version }) => ({ path: pathAt(source, subpath), version })),
  ].map((node): ImportStep => ({ type: "delete", ...node }));
  const ops: TransactionOp[] = [];
  let bytes = 0;
  for (const batch of batchSteps([...deletes, ...plan.writes()])) {
    for (const op of batch.type === "multi" ? batch.ops : []) {
      ops.push(op);
      bytes += client.chroot.length + bytesOf(op);
    }
    if (bytes <= DEFAULT_JUTE_MAX_BYTES) continue;
    const hasCounters = plan.steps().some(({ type }) => type === "raise");
    throw tooLarge(source, hasCounters);
  }
  return { plan, ops };
}

function tooLarge(source: string, hasCounters = false): EnsembleError {
  const advice = `${hasCounters ? "try --no-counters, or " : ""}use 'cp -r' and 'deleteall'`;
  return refusal(source, `it is too large for one transaction; ${advice} while nobody writes`);
}

function bytesOf(op: TransactionOp): number {
  const { data, acl = [] } = op.type === "create" ? op : { data: null };
  const texts = [op.path, data ?? "", ...acl.map(({ id }) => id.scheme + id.id)];
  return texts.reduce((sum, text) => sum + Buffer.byteLength(text), OP_BYTES + 12 * acl.length);
}

function explain(error: unknown, { source, target }: Transfer): unknown {
  if (error instanceof ZkError && error.outcomeUnknown) {
    const reason = `the connection was lost; all nodes are either there or at '${target}'`;
    return ZkError.because(error.code, "move", { path: source, reason, cause: error });
  }
  if (!(error instanceof MultiError)) return error;
  const failed = error.path ?? source;
  const path = isTemporaryPath(failed) ? parentPath(failed) : failed;
  if (error.code === "quotaExceeded" && subpathIn(source, failed) !== null) {
    const reason = "its quota must have room for one temporary znode per leaf; nothing was moved";
    return ZkError.because(error.code, "move", { path: source, reason, cause: error });
  }
  const conflicts = ["badVersion", "nodeExists", "noChildrenForEphemerals", "noNode", "notEmpty"];
  if (conflicts.includes(error.code)) return conflictError(source, path);
  return ZkError.withCode(error.code, `move '${source}' because of`, { path, cause: error });
}

function conflictError(source: string, path: string): ZkError {
  const reason = `'${path}' was modified concurrently; nothing was moved`;
  return ZkError.because("badVersion", "move", { path: source, reason });
}

function refusal(source: string, reason: string): EnsembleError {
  return new EnsembleError("refused", `Cannot move '${source}': ${reason}`);
}
