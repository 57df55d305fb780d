/**
 * Exactly-once transactions, even if replies are lost. The first operation changes a private
 * ephemeral node, and cannot succeed twice. So the transaction can be retried, and a failure of
 * that operation proves that an earlier attempt succeeded.
 */
import { MultiError, ZkError, deleteForSure, hasCode } from "../client/index.ts";
import type { EnsembleClient, TransactionOp } from "../client/index.ts";
import { joinPath } from "../wire/index.ts";
import { inAnySession, requestOptions } from "./retry.ts";

/**
 * Commits `ops`, whose first operation fails with `nodeExists` or `badVersion` when it is repeated.
 *
 * @throws ZkError with `outcomeUnknown` when a reply was lost, and then the session or the client
 *     ended; MultiError when nothing was changed; the signal's reason.
 */
export async function commitOnce(
  client: EnsembleClient,
  ops: readonly TransactionOp[],
  signal: AbortSignal | undefined,
): Promise<void> {
  const path = ops[1]?.path;
  /** The session in which a reply was lost. */
  let inDoubtSession: bigint | null = null;
  const isKnown = await inAnySession(client, signal, async () => {
    // Without a session, the one that sends the transaction would be unknown.
    if (client.sessionId === 0n) await client.sync("/", requestOptions(signal));
    const { sessionId } = client;
    if (inDoubtSession !== null && inDoubtSession !== sessionId) return false;
    try {
      await client.multi(ops, requestOptions(signal));
    } catch (error) {
      if (error instanceof ZkError && error.outcomeUnknown) inDoubtSession = sessionId;
      if (inDoubtSession !== null && hasCode(error, "sessionExpired")) return false;
      const isFirst = error instanceof MultiError && error.failedIndex === 0;
      if (!isFirst || !hasCode(error, "nodeExists", "badVersion")) throw error;
    }
    return true;
  }).catch((cause: unknown) => {
    const isFinal = cause instanceof MultiError || cause === signal?.reason;
    if (inDoubtSession === null || isFinal || !(cause instanceof ZkError)) throw cause;
    throw ZkError.withCode(cause.code, "change", { path, cause, outcomeUnknown: true });
  });
  if (isKnown) return;
  const reason = "the reply was lost, and the session ended before the outcome was known";
  throw ZkError.because("sessionExpired", "change", { path, reason, outcomeUnknown: true });
}

/** Commits `op` as `commitOnce` does, using a temporary receipt node in `folder`. */
export async function commitWithReceipt(
  client: EnsembleClient,
  folder: string,
  op: TransactionOp,
  signal: AbortSignal | undefined,
): Promise<void> {
  const path = joinPath(folder, `receipt-${crypto.randomUUID()}`);
  let mayExist = true;
  try {
    await commitOnce(client, [{ type: "create", path, mode: "ephemeral" }, op], signal);
  } catch (error) {
    mayExist = !(error instanceof MultiError);
    throw error;
  } finally {
    if (mayExist) void deleteForSure(client, path);
  }
}
