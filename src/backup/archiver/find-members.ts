/** Reads from the configuration of an ensemble where its members listen for learners. */
import { parseQuorumConfig, participantsOf, type PeerAddress } from "../../wire/index.ts";

export interface Members {
  /** The ids of voters and observers. */
  readonly ids: ReadonlySet<bigint>;
  /** The addresses of the voters; none for a standalone server. */
  readonly ports: readonly (PeerAddress & { readonly sid: bigint })[];
  /** The same as `host:port`. */
  readonly names: readonly string[];
}

/** @param configText the content of `/zookeeper/config`. */
export function findMembers(configText: string): Members {
  const { servers } = parseQuorumConfig(configText);
  const ports = participantsOf({ servers }).flatMap(({ sid, addresses }) =>
    addresses.map((address) => ({ ...address, sid })),
  );
  const names = ports.map(({ host, quorumPort }) => `${host}:${quorumPort}`);
  return { ids: new Set(servers.keys()), ports, names };
}
