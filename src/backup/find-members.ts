/** Asks an ensemble where its members listen for learners. */
import { connect, fixedSession } from "../client/index.ts";
import type { ClientOptions } from "../client/index.ts";
import { parseQuorumConfig } from "../wire/index.ts";
import type { PeerAddress } from "../wire/index.ts";
import { BackupError } from "./backup-error.ts";

/** Time to find a server that answers. Archivers ask again, and stop only between two attempts. */
const CONNECT_MS_MAX = 8000;

/**
 * @param servers connection string of any members.
 * @throws ZkError when no server answers; BackupError when they are no ensemble.
 */
export async function findMembers(
  servers: string,
  access: Pick<ClientOptions, "auth" | "sasl" | "tls" | "tokenFile"> = {},
): Promise<PeerAddress[]> {
  const client = await connect(servers, {
    ...fixedSession,
    ...access,
    firstConnectTimeoutMs: CONNECT_MS_MAX,
  });
  try {
    const { text } = await client.getConfig();
    const members = [...parseQuorumConfig(text).servers.values()];
    const voters = members.filter(({ role }) => role === "participant");
    if (voters.length > 0) return voters.flatMap(({ addresses }) => addresses);
  } finally {
    await client.close();
  }
  throw new BackupError(
    "refused",
    `The server at ${servers} is standalone: only an ensemble can be archived. A server with ` +
      "standaloneEnabled=false and a line server.N is an ensemble of one",
  );
}
