/** Prints the changes of a subtree until the command is stopped. */
import { EnsembleError } from "../../base/index.ts";
import { ZkError, hasCode, type ChangeSet } from "../../client/index.ts";
import { formatHex } from "../../wire/index.ts";
import { connectByFlags, type ConnectFlags } from "../shared/access/connect.ts";
import { formatFields, timeText } from "../shared/history/format-txn.ts";
import { readDuration, readZxid } from "../shared/option-values.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { Output, type OutputFlags } from "../shared/output/output.ts";
import { untilStopped } from "../shared/output/until-stopped.ts";

export interface ChangesFlags extends ConnectFlags, OutputFlags {
  readonly after?: string;
  readonly history?: string;
  readonly progress?: string;
}

const RESYNC_ADVICE = "Run it without --after and --history, and replace your copy by its snapshot";

export async function runChanges(
  path: string,
  flags: ChangesFlags,
  deps: CommandDeps,
): Promise<void> {
  const { after, history, progress } = flags;
  const options = {
    after: after === undefined ? undefined : readZxid("--after", after),
    history,
    progressMs: progress === undefined ? undefined : readDuration("--progress", progress),
  };
  if (options.progressMs === 0) throw new EnsembleError("usage", "--progress: must be positive");
  const output = new Output(flags, deps);
  const client = await connectByFlags(flags, deps.env, { renewSession: true });
  const unsubscribe = client.onState((state) => {
    if (state === "disconnected") output.remark("The connection is lost");
    else if (state === "connected") output.remark(`Connected to ${client.server ?? ""}`);
  });
  const print = async (): Promise<void> => {
    for await (const set of client.changes(path, options)) {
      output.result(describe(set), toText);
      await output.whenDrained();
    }
  };
  try {
    await Promise.race([untilStopped(deps), print()]);
  } catch (error) {
    if (!(error instanceof ZkError) || !hasCode(error, "tooOld", "otherHistory")) throw error;
    throw new ZkError(error.code, `${error.message}. ${RESYNC_ADVICE}`, { cause: error });
  } finally {
    unsubscribe();
    await client.close();
  }
}

function describe({ zxid, history, timeMs, ...rest }: ChangeSet) {
  return { zxid, history, time: timeMs === 0 ? null : timeText(timeMs), ...rest };
}

function toText({ zxid, time, isSnapshot, changes }: ReturnType<typeof describe>): string[] {
  const lines = changes.map((change) => {
    const value = "data" in change ? { version: change.version, data: change.data } : {};
    const acl = change.type === "setAcl" ? { acl: change.acl } : {};
    return `  ${change.type} ${formatFields({ path: change.path, ...value, ...acl })}`;
  });
  return [`${formatHex(zxid)} ${isSnapshot ? "snapshot" : (time ?? "no changes")}`, ...lines];
}
