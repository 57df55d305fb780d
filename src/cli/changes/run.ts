/** Prints the changes of a subtree until the command is stopped. */
import { EnsembleError } from "../../base/index.ts";
import { ZkError, combineChanges, hasCode, snapshotSink } from "../../client/index.ts";
import { SortedRecords } from "../../system/index.ts";
import { withLastWords } from "../../system/process/last-words.ts";
import type { Change } from "../../wire/index.ts";
import { connectByFlags, type ConnectFlags } from "../shared/access/connect.ts";
import { readDuration, readZxid } from "../shared/option-values.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { Output, type OutputFlags } from "../shared/output/output.ts";
import { untilStopped } from "../shared/output/until-stopped.ts";
import { printSnapshot, printTransaction } from "./print-changes.ts";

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
  const onProgress = output.progress.of("Nodes read");
  let snapshot = new SortedRecords<Change>(combineChanges);
  let count = 0;
  const sink = (change: Change): void => {
    snapshot.add(change, "data" in change ? change.data?.length : 0);
    onProgress(++count);
  };
  let printing = Promise.resolve();
  const follow = async (): Promise<void> => {
    for await (const set of client.changes(path, { ...options, ...{ [snapshotSink]: sink } })) {
      if (set.isSnapshot) {
        const nodes = snapshot.values().filter(({ type }) => type === "create");
        // The snapshot's memory is freed once it is printed.
        snapshot = new SortedRecords();
        await (printing = printSnapshot(set, nodes, output));
      } else {
        printTransaction(set, output);
      }
      const drained = output.whenDrained();
      if (drained !== undefined) await drained;
    }
  };
  try {
    await Promise.race([untilStopped(deps), follow()]);
  } catch (error) {
    if (!(error instanceof ZkError) || !hasCode(error, "tooOld", "otherHistory")) throw error;
    throw new ZkError(error.code, `${error.message}. ${RESYNC_ADVICE}`, { cause: error });
  } finally {
    unsubscribe();
    output.progress.end();
    // Only a second signal truncates a change set, and the process then ends by it.
    await withLastWords(
      () => output.remark("Stopped: the output may be incomplete"),
      async () => {
        await client.close();
        await Promise.race([untilStopped(deps), printing]);
      },
    );
  }
}
