/** Runs a callback with a short-lived session on one server. */
import { formatAddress } from "../../../base/index.ts";
import { ZkError, accessIn, connect, fixedSession } from "../../../client/index.ts";
import type { EnsembleClient, ServerAddress } from "../../../client/index.ts";
import { UnavailableFact, type Known } from "../facts.ts";
import type { GatherOptions } from "./gather-options.ts";

/** Longer than the longest listing that the walk fetches. */
const REPLY_BYTES_MAX = 256 * 1024 * 1024;

export async function withSession<Fact>(
  address: ServerAddress,
  access: GatherOptions["access"],
  use: (client: EnsembleClient) => Promise<Known<Fact>>,
): Promise<Known<Fact>> {
  const { timeoutMs, sessionTimeoutMs } = access;
  try {
    const client = await connect(formatAddress(address), {
      ...fixedSession,
      ...accessIn(access),
      ...(sessionTimeoutMs !== undefined && { sessionTimeoutMs }),
      readOnly: true,
      firstConnectTimeoutMs: timeoutMs,
      replyBytesMax: REPLY_BYTES_MAX,
    });
    try {
      return await use(client);
    } finally {
      await client.close();
    }
  } catch (error) {
    if (!(error instanceof ZkError)) throw error;
    const remedy = "use the same TLS and authentication options as the ensemble's clients";
    return new UnavailableFact(`a session failed: ${error.message}`, remedy);
  }
}
