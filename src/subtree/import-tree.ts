/**
 * Imports a subtree into a running ensemble with ordinary client requests. Transactions are
 * pipelined, and the servers apply them in order. An interrupted import is partly applied, and the
 * next comparison finds the rest.
 */
import { ZkError, type EnsembleClient } from "../client/index.ts";
import { parentPath, isZooKeeperPath } from "../wire/index.ts";
import { conflictError, explainRejection, explainSize } from "./explain-rejection.ts";
import { batchSteps, countChanges, type Batch } from "./plan-batches.ts";
import { planImport, type ImportOptions, type ImportPlan, type ImportStep } from "./plan-import.ts";
import { protectAcls } from "./protection.ts";
import { hasNode, readSubtree, type LiveNode, type OnProgress } from "./read-subtree.ts";
import { SubtreeError } from "./subtree-error.ts";
import { pathAt, type Subtree } from "./subtree-format.ts";

/** Maximum transactions in flight. */
const BATCHES_IN_FLIGHT = 16;
/** How often an import continues after a lost connection. */
const TRIES_MAX = 10;

export interface SubtreeImport {
  readonly client: EnsembleClient;
  readonly subtree: Subtree;
  readonly options: ImportOptions;
  readonly onProgress: OnProgress;
}

export interface ComparedPlan extends ImportPlan {
  /** The nodes that the ensemble had. */
  readonly present: readonly LiveNode[];
  /** Number of protected nodes that keep or inherit ACLs, because the subtree would open them. */
  readonly keptAcls: number;
  /** The topmost new protected nodes that are public. */
  readonly exposed: readonly string[];
}

/** Compares a subtree with the ensemble, and changes nothing. @throws SubtreeError, ZkError */
export async function compareSubtree({
  client,
  subtree: { nodes },
  options,
  onProgress,
}: SubtreeImport): Promise<ComparedPlan> {
  const { root } = options;
  const serverRoot = root === "/" ? client.chroot || "/" : client.chroot + root;
  if (nodes.some(({ subpath }) => isZooKeeperPath(pathAt(serverRoot, subpath)))) {
    throw new SubtreeError("usage", "Cannot import into '/zookeeper': the path is reserved");
  }
  const { nodes: present } = await readSubtree(client, root, { passes: 1, onProgress });
  if (present.length === 0 && !(await hasNode(client, parentPath(root)))) {
    const advice = ", or choose another path with --to";
    const problem = `'${parentPath(root)}' does not exist: create it first`;
    throw new SubtreeError("usage", `Cannot import '${root}': ${problem}`, { advice });
  }
  const acls = new Map(present.map(({ subpath, acl }) => [subpath, acl]));
  const changes = (options.allowsOpen === true ? [] : nodes).map(({ subpath, acl }) => {
    const old = acls.get(subpath);
    return {
      path: pathAt(root, subpath),
      old,
      acl: options.keepsPresent === true ? (old ?? acl) : acl,
    };
  });
  const { kept, exposed } = await protectAcls(client, root, changes);
  const wanted = nodes.map((node) => ({
    ...node,
    acl: kept.get(pathAt(root, node.subpath)) ?? node.acl,
  }));
  const tops = [...exposed].filter((path) => !exposed.has(parentPath(path)));
  return { ...planImport(wanted, present, options), present, keptAcls: kept.size, exposed: tops };
}

/**
 * Executes a plan. After a lost connection it compares again, and continues if nobody else has
 * changed anything.
 *
 * @throws SubtreeError `conflict` when another writer has changed a node since the comparison;
 *     `access` or `unsupported` when the servers refuse an operation.
 */
export async function importSubtree(call: SubtreeImport, plan: ImportPlan): Promise<void> {
  const { client, subtree, options, onProgress } = call;
  const planned = new Set(plan.steps.map(keyOf));
  // A new node may have inherited an ACL, which only another comparison shows.
  const opensNew = (step: ImportStep): boolean =>
    step.type === "setAcl" &&
    step.aversion === 0 &&
    planned.has(keyOf({ type: "create", path: step.path, node: step.node }));
  const compare = async () =>
    (await compareSubtree({ ...call, onProgress: () => undefined })).steps;
  let { steps } = plan;
  for (let tries = 1; ; tries++) {
    try {
      await execute(client, steps, onProgress);
      if (options.allowsOpen !== true) return;
      await execute(client, (await compare()).filter(opensNew), onProgress);
      return;
    } catch (error) {
      const isLost = error instanceof ZkError && error.code === "connectionLoss";
      if (!isLost || tries === TRIES_MAX) throw explainRejection(error, subtree, options.root);
    }
    steps = await compare();
    const unplanned = steps.filter((step) => !planned.has(keyOf(step)));
    const foreign = unplanned.find((step) => options.allowsOpen !== true || !opensNew(step));
    if (foreign !== undefined) throw conflictError(foreign.path);
  }
}

/** Sends all steps. After a failure it stops sending, and awaits the outstanding replies. */
async function execute(
  client: EnsembleClient,
  steps: readonly ImportStep[],
  onProgress: OnProgress,
): Promise<void> {
  const failures: unknown[] = [];
  const pending = new Set<Promise<void>>();
  const total = countChanges(steps);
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

/** Identifies a step together with the versions that it depends on. */
function keyOf(step: ImportStep): string {
  const version = "version" in step ? step.version : "aversion" in step ? step.aversion : "";
  return `${step.type} ${version} ${step.path}`;
}
