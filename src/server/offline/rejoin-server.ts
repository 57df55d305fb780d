/**
 * Records that a stopped member may give up its history. The server does so only when it finds a
 * leader that it cannot follow otherwise, so the command does no harm on the wrong machine.
 */
import type { Logger } from "../../base/index.ts";
import type { ServerConfig } from "../../config/index.ts";
import type { BranchOrigin } from "../../wire/index.ts";
import { withStoppedMember } from "./stopped-member.ts";

export interface RejoinReport {
  /** Decimal text, as in a configuration. */
  readonly server: string;
  readonly dataDir: string;
  readonly history: string | null;
  /** Null if the history has not branched off from another one. */
  readonly origin: Pick<BranchOrigin, "cause" | "zxid"> | null;
  readonly isAccepted: boolean;
}

/** @throws as `withStoppedMember`. */
export function rejoinServer(
  config: ServerConfig,
  isAccepted: boolean,
  logger: Logger,
): Promise<RejoinReport> {
  return withStoppedMember(config, "rejoin", logger, ({ sid, volume, saveVolume }) => {
    if (isAccepted) saveVolume({ ...volume, givesWay: true });
    const history = volume.historyId ?? null;
    const begun = volume.branch?.origin;
    const origin = begun === undefined ? null : { cause: begun.cause, zxid: begun.zxid };
    const { dataDir } = config;
    return Promise.resolve({ server: String(sid), dataDir, history, origin, isAccepted });
  });
}
