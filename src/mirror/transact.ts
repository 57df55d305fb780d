/** Commits a transaction whose results are not needed. */
import { MultiError, ZkError } from "../client/index.ts";
import type { EnsembleClient, TransactionOp } from "../client/index.ts";

/**
 * ZooKeeper 3.6 answers a create in a transaction without a stat. The client then rejects with
 * `marshallingError` and the node's path, but only after it has seen that all operations succeeded.
 */
export async function transact(
  client: EnsembleClient,
  ops: readonly TransactionOp[],
): Promise<void> {
  try {
    await client.multi(ops);
  } catch (error) {
    if (!(error instanceof ZkError) || error.code !== "marshallingError") throw error;
    const isOfCreate = ops.some(({ type, path }) => type === "create" && path === error.path);
    if (error instanceof MultiError || !isOfCreate) throw error;
  }
}
