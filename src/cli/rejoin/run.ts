/** Runs `ensemble rejoin`, which prints what the server may give up. */
import { EnsembleError } from "../../base/index.ts";
import type { ServerConfig } from "../../config/index.ts";
import { rejoinServer, type RejoinReport } from "../../server/index.ts";
import { formatHex } from "../../wire/index.ts";
import type { Output } from "../shared/output/output.ts";
import { printingLogger } from "../shared/printing-logger.ts";

export async function runRejoin(
  config: ServerConfig,
  isAccepted: boolean,
  output: Output,
): Promise<void> {
  output.result(await rejoinServer(config, isAccepted, printingLogger(output)), formatRejoin);
  if (isAccepted) return;
  const message = "Nothing was changed. To accept the loss, add --accept-data-loss";
  throw new EnsembleError("refused", message);
}

function formatRejoin({ server, dataDir, history, origin, isAccepted }: RejoinReport): string[] {
  const next = [
    `Give server ${server} the leader's server.N lines, if they differ, as after a recovery.`,
    "If they name a single voter, also set standaloneEnabled=false.",
    "Then start it, and check it with 'ensemble status'.",
  ];
  return [
    `server: ${server}`,
    `history: ${history ?? "without a name"}`,
    `branch: ${origin === null ? "none" : `${origin.cause}, from ${formatHex(origin.zxid)}`}`,
    "",
    "If its history has diverged from the leader's, this server loses all writes only it has. Its",
    `files move to a directory 'given-up-N' in '${dataDir}/version-2',`,
    "and it fetches the leader's data. Restored data that was never served is always discarded.",
    "Otherwise nothing changes if it can follow the leader as it is.",
    ...(isAccepted ? ["", ...next] : []),
  ];
}
