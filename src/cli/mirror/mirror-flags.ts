/** The dependencies and flags of the mirror commands. */
import type { Clock } from "../../base/index.ts";
import type { ConflictPolicy } from "../../mirror/index.ts";
import type { Environment } from "../access/access-options.ts";

export interface MirrorDeps {
  readonly env: Environment;
  readonly clock: Clock;
  /** The name of this machine. */
  readonly host: string;
  readonly print: (line: string) => void;
  readonly onStopSignal: (handler: () => void) => void;
}

/** Flags of all mirror commands. */
export interface TargetFlags {
  readonly timeout: string;
  readonly sessionTimeout: string;
  readonly json?: boolean;
}

/** Flags from which the options of the clients are made. */
export interface ClientFlags extends TargetFlags {
  readonly requestBytesMax?: string;
}

export interface StartFlags extends ClientFlags {
  readonly once?: boolean;
  readonly include?: readonly string[];
  readonly exclude?: readonly string[];
  readonly onConflict: ConflictPolicy;
  readonly acl?: string;
  readonly acceptSource?: boolean;
  readonly rescan: string;
  readonly healthPort?: string;
  readonly healthAddress: string;
}
