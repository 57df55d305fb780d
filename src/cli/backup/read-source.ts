/** Reads the options that say how to reach the transactions of an ensemble. */
import { BackupError, createSource, type EnsembleSource } from "../../backup/index.ts";
import { readAccess } from "../shared/access/read-access.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import type { Output } from "../shared/output/output.ts";
import { readDialler, type DiallerFlags } from "./read-dialler.ts";
import { readPort } from "../shared/option-values.ts";

export interface SourceFlags extends DiallerFlags {
  readonly server: string;
  readonly id?: string;
  readonly observerPort?: string;
}

/** Learner ids must be unique, so with `--id` a second connection adds this offset. */
const SECOND_SID_OFFSET = 100n;

/** @throws BackupError `usage`, EnsembleError or ConfigError for a wrong option. */
export async function readSource(
  flags: SourceFlags,
  deps: Pick<CommandDeps, "clock" | "env">,
  output: Pick<Output, "remark">,
  { isSecond = false } = {},
): Promise<EnsembleSource> {
  const { env } = deps;
  const { server, id, observerPort } = flags;
  // Fail early on invalid options. Each connection rereads the files, as they may change.
  readAccess(flags, env);
  if (id !== undefined && !/^[1-9]\d{0,14}$/u.test(id)) {
    throw new BackupError("usage", `--id is '${id}': expected a whole number from 1`);
  }
  return createSource({
    servers: server,
    access: () => readAccess(flags, env),
    sid: id === undefined ? undefined : BigInt(id) + (isSecond ? SECOND_SID_OFFSET : 0n),
    observerPort:
      observerPort === undefined ? undefined : readPort("--observer-port", observerPort),
    dialler: await readDialler(flags, deps, output),
  });
}
