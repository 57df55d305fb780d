/** The dependencies and common flags of the backup commands. */
import type { StoreKeys } from "../../backup/index.ts";
import type { Clock } from "../../base/index.ts";
import type { Environment } from "../access/access-options.ts";

/** Dependencies of the commands, which the process provides. */
export interface BackupDeps {
  readonly clock: Clock;
  readonly env: Environment;
  readonly print: (line: string) => void;
  /** Standard error, for progress. */
  readonly stderr: { readonly isTTY?: boolean; write(text: string): unknown };
  readonly onStopSignal: (handler: () => void) => void;
}

/** Flags of the commands that follow an ensemble. */
export interface FollowFlags extends StoreKeys {
  readonly server: string;
  readonly name: string;
  readonly id: string;
  readonly observerPort?: string;
  readonly quorumTls?: string;
}

export interface CreateFlags extends FollowFlags {
  readonly json?: boolean;
  readonly report?: string;
}
