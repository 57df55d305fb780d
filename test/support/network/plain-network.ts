/** Each server has its own loopback address, and reaches the others directly. No link can break. */
import { findMemberPorts } from "../ensemble/member-layout.ts";
import type { Network } from "./network.ts";

export async function openPlainNetwork(): Promise<Network> {
  const hostOf = (id: number): string => `127.78.0.${id}`;
  return {
    description: "addresses of loopback, no broken links",
    kinds: [],
    isUniform: true,
    hasClients: false,
    ports: await findMemberPorts(),
    hostOf,
    peerHost: (_viewer, id) => hostOf(id),
    commandOf: (_id, commandLine) => commandLine,
    impair: () => Promise.reject(new Error("A plain network cannot be impaired")),
    close: () => undefined,
  };
}
