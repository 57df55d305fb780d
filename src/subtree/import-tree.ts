/**
 * Imports a subtree into a running ensemble with ordinary client requests. Transactions are
 * pipelined, and the servers apply them in order. An interrupted import is partly applied, and the
 * next comparison finds the rest.
 */
import { ZkError, type EnsembleClient } from "../client/index.ts";
import { counterOf } from "../tree/index.ts";
import { parentPath, isZooKeeperPath } from "../wire/index.ts";
import { conflictError, explainRejection, explainSize } from "./explain-rejection.ts";
import { batchSteps, type Batch } from "./plan-batches.ts";
import {
  ImportPlanner,
  type ImportOptions,
  type ImportPlan,
  type ImportStep,
} from "./plan-import.ts";
import { isProtected, protectAcls } from "./protection.ts";
import { LiveReader, hasNode, retryRead, walkRows, type OnProgress } from "./read-subtree.ts";
import { SubtreeError } from "./subtree-error.ts";
import type { Subtree } from "./subtree-format.ts";
import { inBatches } from "./subtree-table.ts";

/** Maximum transactions in flight. */
const BATCHES_IN_FLIGHT = 16;
/** How often an import continues after a lost connection. */
const TRIES_MAX = 10;

export interface SubtreeImport {
  readonly client: EnsembleClient;
  readonly subtree: Subtree;
  readonly options: ImportOptions;
  readonly onProgress: OnProgress;
  /** Reports the comparisons that an import repeats. */
  readonly onCompare?: OnProgress;
}

/** Compares a subtree with the ensemble, and changes nothing. @throws SubtreeError, ZkError */
export async function compareSubtree({
  client,
  subtree: { nodes },
  options,
  onProgress,
}: SubtreeImport): Promise<ImportPlan> {
  const { root } = options;
  const serverRoot = root === "/" ? client.chroot || "/" : client.chroot + root;
  if (isZooKeeperPath(serverRoot) || (serverRoot === "/" && nodes.table.find("/zookeeper"))) {
    throw new SubtreeError("usage", "Cannot import into '/zookeeper': the path is reserved");
  }
  await retryRead(() => client.sync(root));
  if (!(await hasNode(client, root)) && !(await hasNode(client, parentPath(root)))) {
    const advice = ", or choose another path with --to";
    const problem = `'${parentPath(root)}' does not exist: create it first`;
    throw new SubtreeError("usage", `Cannot import '${root}': ${problem}`, { advice });
  }
  const planner = new ImportPlanner(nodes, options);
  const reader = new LiveReader(client, root, nodes.table);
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
  if (options.allowsOpen !== true && (await isProtected(client, root))) {
    let done = 0;
    await planner.protect((changes, decided) => {
      onProgress((done += changes.length), nodes.length);
      return protectAcls(client, root, changes, decided);
    });
  }
  return planner.plan();
}

/**
 * Executes a plan. After a lost connection it compares again, and continues if nobody else has
 * changed anything.
 *
 * @throws SubtreeError `conflict` when another writer has changed a node since the comparison;
 *     `access` or `unsupported` when the servers refuse an operation.
 */
export async function importSubtree(call: SubtreeImport, plan: ImportPlan): Promise<void> {
  const { client, subtree, options, onProgress, onCompare = () => undefined } = call;
  // A new node may have inherited an ACL, which only another comparison shows.
  const opensNew = (step: ImportStep): boolean =>
    step.type === "setAcl" &&
    step.aversion === 0 &&
    plan.has({ type: "create", path: step.path, node: step.node });
  const isForeign = (step: ImportStep): boolean =>
    !plan.has(step) && (options.allowsOpen !== true || !opensNew(step));
  const compare = () => compareSubtree({ ...call, onProgress: onCompare });
  let rest = plan;
  for (let tries = 1; ; tries++) {
    try {
      await execute(client, rest.steps(), rest.changeCount, onProgress);
      if (options.allowsOpen !== true) return;
      rest = await compare();
      await execute(client, rest.steps().filter(opensNew), rest.changeCount, onProgress);
      return;
    } catch (error) {
      const isLost = error instanceof ZkError && error.code === "connectionLoss";
      if (!isLost || tries === TRIES_MAX) throw explainRejection(error, subtree, options.root);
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
  client: EnsembleClient,
  steps: Iterable<ImportStep>,
  total: number,
  onProgress: OnProgress,
): Promise<void> {
  const failures: unknown[] = [];
  const pending = new Set<Promise<void>>();
  let done = 0;
  for (const batch of batchSteps(steps)) {
    const work = send(client, batch).then(
      () => {
        done += batch.changeCount;
        onProgress(done, total);
      },
      (error: unknown) => failures.push(error),
    );
    const settled = work.then(() => void pending.delete(settled));
    pending.add(settled);
    if (pending.size === BATCHES_IN_FLIGHT) await Promise.race(pending);
    if (failures.length > 0) break;
  }
  await Promise.all(pending);
  // Answers come in order, so the first failure is the reason for the others.
  if (failures.length > 0) throw failures[0];
}

async function send(client: EnsembleClient, batch: Batch): Promise<void> {
  if (batch.type === "multi") {
    try {
      await client.multi(batch.ops);
    } catch (error) {
      throw explainSize(error, batch.ops);
    }
    return;
  }
  const calls = batch.steps.map(({ path, node, aversion }) => {
    return client.setAcl(path, node.acl, aversion);
  });
  const failed = (await Promise.allSettled(calls)).find(({ status }) => status === "rejected");
  if (failed?.status !== "rejected") return;
  const reason: unknown = failed.reason;
  throw reason;
}
