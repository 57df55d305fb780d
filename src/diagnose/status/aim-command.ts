/** Points a recommended command at servers that respond. No I/O. */
import { formatAddress } from "../../base/index.ts";
import { reportOf, type Probe } from "./gather-status.ts";

/**
 * A console or a watching `status` outlives the servers of its `-s`, because it has discovered the
 * others. A new command would find none. It trusts what `-s` names, so it gets only confirmed ones.
 */
export function aimAtResponding(command: string, probes: readonly Probe[]): string {
  const named = probes.filter(({ member }) => member.confirm === undefined && member.address);
  if (named.length === 0 || named.some(reportOf)) return command;
  const addresses = probes
    .filter((probe) => reportOf(probe) !== undefined && probe.isUnconfirmed !== true)
    .flatMap(({ member: { address } }) => (address === null ? [] : formatAddress(address)));
  if (addresses.length === 0) return command;
  return command.replace(/(?<= -s ).*/u, () => addresses.join(","));
}
