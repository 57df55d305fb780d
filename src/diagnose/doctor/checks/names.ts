/** Finds names of members that a server cannot resolve, or resolves to the wrong address. */
import { isIP } from "node:net";
import type { HostReport, PeerReport } from "../../../admin/index.ts";
import { isLoopback, isWildcard } from "../../../base/index.ts";
import { isOwnAddress } from "../addresses.ts";
import { error, given, optional, subjectsOf, warning, type Check, type Outcome } from "../check.ts";
import type { Subject } from "../facts.ts";
import { isOn } from "../settings.ts";

export const names: Check = {
  name: "names",
  passMessage: "all servers resolve member host names consistently",
  run: (facts) => {
    const all = subjectsOf(facts);
    return all.flatMap((subject) => {
      if (subject.members === null) return [];
      return given(subject, subject.host, (host) =>
        host.peers
          .filter((peer) => !isWildcard(peer.host))
          .flatMap((peer) => evaluate(subject, host, peer) ?? compare(subject, peer, all)),
      );
    });
  },
};

function evaluate(subject: Subject, host: HostReport, peer: PeerReport): Outcome[] | null {
  const line = `server.${peer.id}`;
  if (peer.addresses.length === 0) {
    const fix = `Correct ${line}, or add the name to the DNS or to /etc/hosts`;
    return [error(subject, `Cannot resolve '${peer.host}' of ${line}`, fix)];
  }
  const isOwn = peer.id === subject.id;
  const settings = optional(subject.settings);
  if (isOwn && settings !== undefined && isOn(settings, "quorumListenOnAllIPs")) return null;
  const found = `${line} is ${describe(peer)}`;
  const isRemote = ({ host: name, addresses }: PeerReport): boolean =>
    !isWildcard(name) && addresses.some((one) => !isOwnAddress(one, host.addresses));
  if (peer.addresses.every(isLoopback) && host.peers.some(isRemote)) {
    const effect = isOwn ? "the other machines cannot connect to it" : "that is this machine";
    const fix = `Use the machine's network address, in /etc/hosts or in ${line}`;
    return [error(subject, `${found}: ${effect}`, fix)];
  }
  if (isOwn && !peer.addresses.some((address) => isOwnAddress(address, host.addresses))) {
    const fix = "Correct the address, or myid. Behind NAT, set quorumListenOnAllIPs=true";
    return [error(subject, `Its own ${found}, which this machine does not have`, fix)];
  }
  return null;
}

/** Compares an address with the one that its member has for the same name. */
function compare(subject: Subject, peer: PeerReport, all: readonly Subject[]): Outcome[] {
  const owner = optional(all.findLast(({ id }) => id === peer.id)?.host);
  const own = owner?.peers.find(({ id, host }) => id === peer.id && host === peer.host);
  const right = own?.addresses.filter((one) => !isLoopback(one) && owner?.addresses.includes(one));
  if (right === undefined || right.length === 0) return [];
  if (peer.addresses.some((one) => right.includes(one) || owner?.addresses.includes(one)))
    return [];
  const problem = `server.${peer.id} is ${describe(peer)} here, but has ${right.join(", ")}`;
  return [warning(subject, problem, "Remove the old address from /etc/hosts or from the DNS")];
}

function describe({ host, addresses }: PeerReport): string {
  return isIP(host) === 0 ? `'${host}' = ${addresses.join(", ")}` : host;
}
