/**
 * Imports a subtree into a running ensemble with ordinary client requests. Transactions are
 * pipelined, and the servers apply them in order. An interrupted import is partly applied, and the
 * next comparison finds the rest.
 */
import { hasCode, type EnsembleClient, type TransactionOp } from "../client/index.ts";
import { counterOf, isZooKeeperPath, parentPath } from "../wire/index.ts";
import { conflictError, explainRejection, explainSize, explainTtl } from "./explain-rejection.ts";
import { batchSteps, sizeOf, type Batch } from "./plan-batches.ts";
import { ImportPlanner, type ImportOptions, type ImportPlan } from "./plan-import.ts";
import { growthOf, type ImportStep } from "./plan-steps.ts";
import { LiveReader, hasNode, retryRead, walkRows, type OnProgress } from "./read-subtree.ts";
import { AclReplaced, Target, checkQuota, serverPathOf } from "./rules/index.ts";
import { SubtreeError } from "./subtree-error.ts";
import type { Subtree } from "./subtree-format.ts";
import { inBatches, type NodeList } from "./subtree-table.ts";

/** Maximum transactions in flight. */
const BATCHES_IN_FLIGHT = 16;
/** How often an import continues after a lost connection. */
const TRIES_MAX = 10;
/** The size of a rehearsal: half of what servers accept by default. */
const REHEARSAL_BYTES_MAX = 512 * 1024;

export interface SubtreeImport {
  readonly client: EnsembleClient;
  readonly subtree: Pick<Subtree, "nodes" | "isPartial">;
  readonly options: ImportOptions;
  readonly onProgress: OnProgress;
  /** Reports the comparisons that an import repeats. */
  readonly onCompare?: OnProgress;
  /** Stops the writes. The import then rejects with its reason. */
  readonly signal?: AbortSignal;
  /** Sends each transaction, and an empty one before ACLs are set. @default the client's `multi` */
  readonly commit?: (ops: readonly TransactionOp[]) => Promise<void>;
  /** @default 16 */
  readonly batchesInFlight?: number;
}

/**
 * Compares a subtree with the ensemble, and checks the quotas. It changes nothing.
 *
 * @throws SubtreeError, ZkError
 */
export async function compareSubtree(call: SubtreeImport): Promise<ImportPlan> {
  const { client, subtree, options, onProgress } = call;
  const { root } = options;
  const serverRoot = serverPathOf(client, root);
  const hasReserved = serverRoot === "/" && subtree.nodes.table.find("/zookeeper");
  if (isZooKeeperPath(serverRoot) || hasReserved) {
    throw new SubtreeError("usage", "Cannot import into '/zookeeper': the path is reserved");
  }
  if (subtree.isPartial && options.deletesExtra) {
    const reason = "it has only the znodes of one deletion, so all others would be lost";
    const problem = `an undo cannot delete znodes: ${reason}`;
    const advice = ". Replace --delete-extra with --only-missing";
    throw new SubtreeError("usage", `Cannot import '${root}': ${problem}`, { advice });
  }
  const target = await Target.open(client, root);
  // A client cannot see the parent of its chroot.
  if (
    root !== "/" &&
    !(await hasNode(client, root)) &&
    !(await hasNode(client, parentPath(root)))
  ) {
    const advice = ", or choose another path with --to";
    const problem = `'${parentPath(root)}' does not exist: create it first`;
    throw new SubtreeError("usage", `Cannot import '${root}': ${problem}`, { advice });
  }
  const plan = await planImport(target, subtree.nodes, options, onProgress);
  await checkQuota(target, {
    growth: () => growthOf(plan.steps()),
    rehearsal: () => firstOps(plan),
    isAtomic: batchSteps(plan.writes()).drop(1).next().done === true,
  });
  return plan;
}

/** Compares a subtree with the ensemble, without regard to quotas. @throws SubtreeError, ZkError */
export async function planImport(
  target: Target,
  nodes: NodeList,
  options: ImportOptions,
  onProgress: OnProgress,
): Promise<ImportPlan> {
  const planner = new ImportPlanner(nodes, options, target.writer);
  const reader = new LiveReader(target.client, options.root, nodes.table);
  const visit = async (row: number): Promise<number[]> => {
    const [found, access] = await Promise.all([reader.readData(row), reader.readAcl(row)]);
    if (found === null || access === null) return [];
    const { data, stat, children } = found;
    const live = { data, version: stat.version, acl: access.acl, aversion: access.stat.aversion };
    const isEphemeral = stat.ephemeralOwner !== 0n;
    planner.addPresent(row, { counter: counterOf(stat), isEphemeral, ...live });
    return children;
  };
  await walkRows([nodes.table.intern("")], visit, onProgress);
  const { allowsOpen = false } = options;
  let done = 0;
  await planner.replaceAcls((changes, decided) => {
    onProgress((done += changes.length), nodes.length);
    return target.storedAcls(changes, { allowsOpen, decided });
  });
  return planner.plan();
}

function firstOps(plan: ImportPlan): { ops: TransactionOp[]; isWhole: boolean } {
  const ops: TransactionOp[] = [];
  let bytes = 0;
  for (const batch of batchSteps(plan.writes())) {
    if (batch.type !== "multi") continue;
    for (const op of batch.ops) bytes += sizeOf(op);
    if (bytes > REHEARSAL_BYTES_MAX) return { ops, isWhole: false };
    ops.push(...batch.ops);
  }
  return { ops, isWhole: true };
}

/**
 * Executes a plan. After a lost connection it compares again, and continues if nobody else has
 * changed anything.
 *
 * @throws SubtreeError `conflict` when another writer has changed a node since the comparison;
 *     `access` or `unsupported` when the servers refuse an operation.
 */
export async function importSubtree(call: SubtreeImport, plan: ImportPlan): Promise<void> {
  const { subtree, options, onCompare = () => undefined } = call;
  if (plan.changeCount === 0) return;
  const target = await Target.open(call.client, options.root);
  // A new node may have inherited an ACL, which only another comparison shows.
  const opensNew = (step: ImportStep): boolean =>
    step.type === "setAcl" &&
    step.aversion === 0 &&
    plan.has({ type: "create", path: step.path, node: step.node });
  const isForeign = (step: ImportStep): boolean =>
    !plan.has(step) && (options.allowsOpen !== true || !opensNew(step));
  const compare = async (): Promise<ImportPlan> => {
    await retryRead(() => target.client.sync(options.root));
    return planImport(target, subtree.nodes, options, onCompare);
  };
  let rest = plan;
  for (let tries = 1; ; tries++) {
    try {
      await execute(target, rest.writes(), rest.changeCount, call);
      if (options.allowsOpen !== true) return;
      rest = await compare();
      await execute(target, rest.steps().filter(opensNew), rest.changeCount, call);
      return;
    } catch (error) {
      const mayGoOn =
        hasCode(error, "connectionLoss") || (error instanceof AclReplaced && error.isExplained);
      if (!mayGoOn || tries === TRIES_MAX) throw explainRejection(error, subtree, options.root);
    }
    rest = await compare();
    for await (const steps of inBatches(rest.steps(), BATCHES_IN_FLIGHT)) {
      const foreign = steps.find(isForeign);
      if (foreign !== undefined) throw conflictError(foreign.path);
    }
  }
}

/** Sends all steps. After a failure it stops sending, and awaits the outstanding replies. */
async function execute(
  target: Target,
  steps: Iterable<ImportStep>,
  total: number,
  { onProgress, signal, commit, batchesInFlight = BATCHES_IN_FLIGHT }: SubtreeImport,
): Promise<void> {
  const failures: unknown[] = [];
  const pending = new Set<Promise<void>>();
  let done = 0;
  let lastType: Batch["type"] | undefined;
  for (const batch of batchSteps(steps)) {
    // Data must not follow an ACL that was refused, nor an ACL such data.
    if (batch.type !== lastType) await Promise.all(pending);
    else if (pending.size === batchesInFlight) await Promise.race(pending);
    if (signal?.aborted === true) failures.push(signal.reason);
    if (failures.length > 0) break;
    lastType = batch.type;
    const work = send(target, batch, commit).then(
      () => {
        done += batch.changeCount;
        onProgress(done, total);
      },
      (error: unknown) => failures.push(error),
    );
    const settled = work.then(() => void pending.delete(settled));
    pending.add(settled);
  }
  await Promise.all(pending);
  // Answers come in order, so the first failure is the reason for the others.
  if (failures.length > 0) throw failures[0];
}

async function send(target: Target, batch: Batch, commit: SubtreeImport["commit"]): Promise<void> {
  if (batch.type === "multi") {
    try {
      await (commit?.(batch.ops) ?? target.client.multi(batch.ops));
    } catch (error) {
      throw explainSize(explainTtl(error, batch.ops), batch.ops);
    }
    return;
  }
  await commit?.([]);
  const calls = batch.steps.map(({ path, node, aversion }) => {
    return target.setAcl(path, node.acl, aversion);
  });
  const failed = (await Promise.allSettled(calls)).find(({ status }) => status === "rejected");
  if (failed?.status !== "rejected") return;
  const reason: unknown = failed.reason;
  throw reason;
}
