/** Sets up the mechanism for logins between servers. The code for Kerberos is loaded on demand. */
import { randomBytes } from "node:crypto";
import { DigestMd5Acceptor, DigestMd5Initiator, type DigestService } from "../../auth/index.ts";
import type { Clock } from "../../base/index.ts";
import type { QuorumDigest, QuorumSaslSettings } from "../../config/index.ts";
import type { RateLimitedLog } from "../limits/index.ts";
import type { PeerMechanism } from "./peer-mechanism.ts";

/** ZooKeeper's names for the logins of servers. */
const SERVICE: DigestService = {
  realm: "zk-quorum-sasl-md5",
  uri: "zookeeper-quorum/zk-quorum-sasl-md5",
};

/** @throws ConfigError when a keytab or the Kerberos configuration cannot be used. */
export async function openPeerMechanism(
  { mechanism }: QuorumSaslSettings,
  clock: Clock,
  limitedLog: RateLimitedLog,
): Promise<PeerMechanism> {
  if (mechanism.kind === "digest-md5") return digestMechanism(mechanism);
  const { PeerKerberos } = await import("./peer-kerberos.ts");
  return new PeerKerberos(mechanism, clock, limitedLog);
}

function digestMechanism({ user, password, passwords }: QuorumDigest): PeerMechanism {
  const nonce = (): string => randomBytes(30).toString("base64");
  return {
    initiate: async () => new DigestMd5Initiator(user, password, nonce(), SERVICE),
    accept: () => new DigestMd5Acceptor(passwords, nonce(), SERVICE),
  };
}
