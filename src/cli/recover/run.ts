/** Runs `ensemble recover`, which prints what data there is and what may be lost. */
import { EnsembleError, shellWord } from "../../base/index.ts";
import type { ServerConfig } from "../../config/index.ts";
import { isGeneratedFile } from "../../container/index.ts";
import { recoverServer, type RecoveryReport, type Written } from "../../server/index.ts";
import { formatHex, zxidEpoch } from "../../wire/index.ts";
import { formatSids, surveyOthers, type OtherMember } from "../shared/other-members.ts";
import type { Output } from "../shared/output/output.ts";
import { printingLogger } from "../shared/printing-logger.ts";

const SPLIT_BRAIN = "split brain, with two diverging histories that both accept writes";

export async function runRecover(
  config: ServerConfig,
  isAccepted: boolean,
  output: Output,
): Promise<void> {
  const check = (): Promise<void> => requireOthersStopped(config, output);
  // A recovery changes the file.
  const isGenerated = isGeneratedFile(config.file);
  const report = await recoverServer(config, isAccepted, printingLogger(output), check);
  output.result(report, () => formatRecovery(report, isGenerated));
  if (isAccepted) return;
  // The report is always printed, but must not end in advice that would be refused.
  await check();
  const message = "Nothing was changed. To accept the loss, add --accept-data-loss";
  throw new EnsembleError("refused", message);
}

/** Observers count too: one that serves has a leader, and may be a voter in a newer membership. */
async function requireOthersStopped(config: ServerConfig, output: Output): Promise<void> {
  const { file, servers } = config;
  const others = await surveyOthers(config, [...servers.values()]);
  const { serving, electing, silent, unreachable } = others;
  const refusal = (reason: string) =>
    new EnsembleError("refused", `Cannot recover ${file}: ${reason}`);
  if (serving !== undefined) {
    throw refusal(
      `other members are in service: ${formatSids(serving)}. That would cause ${SPLIT_BRAIN}. ` +
        `${adviseOnAddresses(serving)}. Otherwise, a serving ensemble needs no recovery: start ` +
        "this server as it is. If it has diverged, or another server was recovered, first run " +
        `'ensemble rejoin ${shellWord(file)} --accept-data-loss'. ` +
        "To keep this server's data instead of theirs, stop all servers, and repeat the command",
    );
  }
  if (electing !== undefined) {
    throw refusal(
      `other members are running, and may elect a leader: ${formatSids(electing)}. That would ` +
        `cause ${SPLIT_BRAIN}. Stop them, and repeat the command. ${adviseOnAddresses(electing)}`,
    );
  }
  if (silent !== undefined) {
    throw refusal(
      `other members do not answer, but their election ports are open: ${formatSids(silent)}. ` +
        `A recovery beside them would cause ${SPLIT_BRAIN}. A serving ensemble needs no ` +
        "recovery. If they run and do not serve, stop them. " +
        adviseOnAddresses(silent),
    );
  }
  // Lost machines are the usual reason for a recovery, and look the same as a partition.
  if (unreachable === undefined) return;
  output.remark(
    `warning: Other members are unreachable: ${formatSids(unreachable)}. Make sure that they ` +
      `are down: if they serve, a recovery causes ${SPLIT_BRAIN}`,
  );
}

function adviseOnAddresses(members: readonly OtherMember[]): string {
  const places = members.map(({ sid, address }) => `${address} (server.${sid})`).join(", ");
  return (
    `If a proxy or another ensemble listens at ${places}, stop it, or give that member an ` +
    "unused address in this server's configuration, and repeat the command"
  );
}

function formatRecovery(report: RecoveryReport, isGenerated: boolean): string[] {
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
    `Possible data loss: all writes acknowledged after ${formatHex(lastZxid)} (epoch`,
    `${zxidEpoch(lastZxid)}), which may have reached only servers ${others}, and all sessions`,
    "opened since. This server's last logged transactions may never have been acknowledged.",
    "If another disk can be salvaged, run this command on it too, and continue with the one with",
    "the highest lastZxid. Stop the other servers first: two of them with their old disks and",
    "configuration could form a separate ensemble (split brain).",
    ...(written === null ? [] : (isGenerated ? formatStored : formatWritten)(server, written)),
  ];
}

function formatWritten(server: string, { file, backup, membership }: Written): string[] {
  return [
    "",
    `Wrote ${file}; the previous version is ${backup}`,
    "Its server.N lines are now in the file named by dynamicConfigFile.",
    `Server ${server} is the only voter now, and will lead when it is started. On every other`,
    "server, run 'ensemble rejoin zoo.cfg --accept-data-loss' if it still has data. Then start it",
    "as an observer, with standaloneEnabled=false and these lines:",
    "",
    ...membership,
    "",
    "Once all are serving, stop ALL servers, put the old configuration back everywhere, and start",
    "them. With reconfigEnabled, first delete version-2/activeConfig in each dataDir.",
  ];
}

function formatStored(server: string, { membership }: Written): string[] {
  return [
    "",
    `Server ${server} is the only voter now. That is stored with its data, and it leads at`,
    "its next start. For every other server that still has data, run 'ensemble rejoin zoo.cfg",
    `--accept-data-loss'. Then mark all but server ${server} as observers, in the variables of ALL`,
    "containers, and start them. For the zookeeper image:",
    "",
    `ZOO_SERVERS=${membership.join(" ")}`,
    "",
    "Once all are serving, stop ALL containers, put the old list back everywhere, and start them.",
  ];
}
