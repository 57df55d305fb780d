/** Runs `ensemble recover`, which prints what data there is and what may be lost. */
import { EnsembleError } from "../../base/index.ts";
import type { ServerConfig } from "../../config/index.ts";
import { isMadeFile } from "../../container/index.ts";
import { recoverServer, type RecoveryReport, type Written } from "../../server/index.ts";
import { formatHex, zxidEpoch } from "../../wire/index.ts";
import { askToGoOn, warnOfOthers } from "../shared/other-voters.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { Output } from "../shared/output/output.ts";
import { printingLogger } from "../shared/printing-logger.ts";

export async function runRecover(
  file: string,
  isAccepted: boolean,
  output: Output,
  deps: CommandDeps,
): Promise<void> {
  const confirm = async (config: ServerConfig): Promise<void> => {
    const warning = await warnOfOthers(config, "recover");
    if (warning === null) return;
    if (isAccepted && deps.stdin.isTTY === true) await askToGoOn(warning, "recover", deps);
    else output.remark(`warning: ${warning}`);
  };
  const isMade = isMadeFile(file);
  const report = await recoverServer(file, isAccepted, printingLogger(output), confirm);
  output.result(report, () => formatRecovery(report, isMade));
  if (isAccepted) return;
  const message = "Nothing was changed. To accept the loss, add --accept-data-loss";
  throw new EnsembleError("refused", message);
}

function formatRecovery(report: RecoveryReport, isMade: boolean): string[] {
  const { server, servers, lastZxid, acceptedEpoch, currentEpoch, written } = report;
  const others = servers.filter((other) => other !== server).join(", ");
  return [
    `server: ${server}, of ${servers.join(", ")}`,
    `ensemble: ${report.ensemble ?? "without an identity"}`,
    `lastZxid: ${formatHex(lastZxid)}`,
    `epochs: accepted ${acceptedEpoch ?? "none"}, current ${currentEpoch ?? "none"}`,
    `nodes: ${report.nodes}`,
    `sessions: ${report.sessions}`,
    "",
    `What may be lost: everything acknowledged after ${formatHex(lastZxid)} (epoch`,
    `${zxidEpoch(lastZxid)}), which servers ${others} may have had and this one not, and the`,
    "sessions opened since. What this server has logged last may never have been acknowledged.",
    "If another disk can be saved, run this command on it as well, and go on with the one of",
    "the highest lastZxid. Stop the other servers first: two of them with their old disks and",
    "their old configuration would be an ensemble of their own.",
    ...(written === null ? [] : (isMade ? formatStored : formatWritten)(server, written)),
  ];
}

function formatWritten(server: string, { file, backup, membership }: Written): string[] {
  return [
    "",
    `Written: ${file}, which was ${backup}`,
    "Its server.N lines are now in the file that its key dynamicConfigFile names.",
    `Server ${server} is the only voter now, and will lead when it is started. On every other`,
    "server, run 'ensemble rejoin zoo.cfg --accept-data-loss' if it still has data. Then start it",
    "as an observer, with ensemble.bootstrap=explicit, standaloneEnabled=false and these lines:",
    "",
    ...membership,
    "",
    "When all serve, make them voters: by 'reconfig' if that is enabled. Otherwise stop ALL",
    "servers, put the old configuration back everywhere, and start them.",
  ];
}

function formatStored(server: string, { membership }: Written): string[] {
  return [
    "",
    `Server ${server} is the only voter now. That is stored with its data, and it leads at`,
    "its next start. For every other server that still has data, run 'ensemble rejoin zoo.cfg",
    `--accept-data-loss'. Then mark all but server ${server} as observers, in the variables of ALL`,
    "containers, and start them. In the form of the image zookeeper:",
    "",
    `ZOO_SERVERS=${membership.join(" ")}`,
    "",
    "When all serve, stop ALL containers, put the old list back everywhere, and start them.",
  ];
}
