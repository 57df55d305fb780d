/** Finds limits on connections and on open files that are nearly used up. */
import { LIMITS } from "../../../health/index.ts";
import { asAlert, eachServer, error, given, optional, warning } from "../check.ts";
import type { Check, Outcome } from "../check.ts";
import type { Connections, ServerFacts } from "../facts.ts";
import { propertiesOf, textOf } from "../settings.ts";

export const connections: Check = {
  name: "connections",
  passMessage: "connections and open files are well below their limits",
  run: (facts) =>
    eachServer(facts, (server) => [
      ...given(server, server.connections, (counts) => evaluateConnections(server, counts)),
      ...given(server, server.openFiles, ({ open, max }) => {
        const fix = "Raise the limit (ulimit -n, or LimitNOFILE of systemd), and restart";
        const problem = `${open} of ${max} file descriptors are in use`;
        return asAlert(
          "EnsembleFilesRunOut",
          evaluateUse(server, [open, max, LIMITS.filesShare], problem, fix),
        );
      }),
    ]),
};

function evaluateConnections(server: ServerFacts, counts: Connections): Outcome[] {
  const { byAddress, perAddressMax } = counts;
  const outcomes = [...byAddress].flatMap(([address, count]) => {
    const problem = `${address} has ${count} of ${perAddressMax} connections (maxClientCnxns)`;
    const fix = "Raise maxClientCnxns for a proxy or NAT. Otherwise find the connection leak";
    return evaluateUse(server, [count, perAddressMax], problem, fix);
  });
  const settings = optional(propertiesOf(server));
  const totalMax = settings ? Number(textOf(settings, "maxCnxns")) : 0;
  const total = [...byAddress.values()].reduce((sum, count) => sum + count, 0);
  const problem = `Clients have ${total} of ${totalMax} connections (maxCnxns)`;
  const fix = "Raise maxCnxns, or add observers";
  return [...outcomes, ...evaluateUse(server, [total, totalMax], problem, fix)];
}

function evaluateUse(
  server: ServerFacts,
  [used, max, share = LIMITS.earlyShare]: readonly [used: number, max: number, share?: number],
  problem: string,
  fix: string,
): Outcome[] {
  if (max <= 0 || used < max * share) return [];
  if (used < max) return [warning(server, problem, fix)];
  return [error(server, `${problem}: new connections are rejected`, fix)];
}
