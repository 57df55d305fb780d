/**
 * `watch`: prints a line for each change of a node, until the user stops it. It can run a command
 * after each change. Runs never overlap; changes of one node during a run cause one more run.
 */
import { wrongValue, EnsembleError } from "../../../base/index.ts";
import { hasCode, type WatchEvent, type WatchEventType } from "../../../client/index.ts";
import { checkVariables } from "../../../system/process/index.ts";
import { stdioWith } from "../../../system/watchdog/index.ts";
import { readCount } from "../../shared/option-values.ts";
import { PendingRuns } from "../pending-runs.ts";
import { runProgram } from "../run-program.ts";
import { wordAt, type ShellCommand } from "../shell-command.ts";
import type { ShellContext } from "../shell-context.ts";
import { stoppable } from "../stoppable.ts";

const names: Readonly<Record<WatchEventType, string>> = {
  nodeCreated: "created",
  nodeDeleted: "deleted",
  nodeDataChanged: "changed",
  nodeChildrenChanged: "children",
  // Changes may have been missed: while disconnected, or behind a slow reader or command.
  watchSet: "resumed",
  watchLost: "lost",
};

interface Watch {
  readonly path: string;
  readonly recursive: boolean;
  readonly countMax: number;
  /** The command to run; empty for none. */
  readonly program: readonly string[];
}

export const watch: ShellCommand = {
  name: "watch",
  flags: [
    { name: "-R", text: "also watch everything below the znode" },
    { name: "--count", value: "number", text: "stop after this many events" },
  ],
  words: ["path"],
  rest: "command",
  isStrict: true,
  run: async (context, args) => {
    const { session, deps, isScript, isSingle } = context;
    const count = args.flags.get("--count");
    const countMax = count === undefined ? Infinity : readCount("--count", count);
    if (countMax === 0) throw wrongValue("--count", "0", "a whole number from 1");
    if (args.rest.length > 0) checkVariables(deps.env);
    const path = session.resolve(wordAt(args, 0), "/");
    const wanted = { path, recursive: args.flags.has("-R"), countMax, program: args.rest };
    if (isSingle || isScript) {
      // Without this, a signal would end the shell and leave its command running.
      deps.onStopSignal(() => {
        session.isOver = true;
        if (session.stopCommand === undefined) void session.close();
        else session.stopCommand();
      });
    }
    await stoppable(context, async (signal) => {
      await follow(context, wanted, signal).catch((error: unknown) => {
        if (!signal.aborted) throw error;
      });
    });
  },
};

async function follow(context: ShellContext, wanted: Watch, signal: AbortSignal): Promise<void> {
  const { client, remark, limitBacklog } = context;
  const { path, recursive, countMax, program } = wanted;
  const pending = new PendingRuns(path, remark);
  const print = limitBacklog(path, (event) => printLine(context, event));
  let count = 0;
  const denied = new AbortController();
  const watcher = (event: WatchEvent): void => {
    // A server silently withholds the events that a revoked login may no longer read.
    if (event.type === "watchSet") {
      client.exists(path, { signal }).catch((error: unknown) => {
        if (!hasCode(error, "noAuth")) return;
        denied.abort(error);
        pending.end();
      });
    }
    if (event.type !== "watchLost" && count < countMax) {
      count += 1;
      print(event);
      if (program.length > 0) pending.add(event);
    }
    if (event.type === "watchLost" || count === countMax) pending.end();
  };
  const unsubscribe = client.onState((state) => {
    if (state !== "connected") remark(`The session is ${state}; changes are not being reported`);
  });
  try {
    await client.addWatch(path, watcher, { recursive, signal });
    const isMissing = (await client.exists(path, { signal })) === null;
    remark(`Watching ${path}${isMissing ? ", which does not exist yet" : ""}; Ctrl-C stops`);
    for await (const event of pending.read(signal)) await react(context, program, event, signal);
  } finally {
    unsubscribe();
    client.removeWatcher(path, watcher);
  }
  if (count === countMax) return;
  denied.signal.throwIfAborted();
  throw new EnsembleError("notServing", `Cannot watch '${path}': the session is ${client.state}`);
}

function printLine({ show, deps }: ShellContext, { type, path }: WatchEvent): void {
  const time = new Date(deps.clock.wallMs()).toISOString();
  show({ time, event: type, path }, () => [`${time}  ${names[type].padEnd(8)}  ${path}`]);
}

async function react(
  { deps, isJson, remark }: ShellContext,
  program: readonly string[],
  { type, path }: WatchEvent,
  signal: AbortSignal,
): Promise<void> {
  const env = { ...deps.env, ENSEMBLE_WATCH_EVENT: names[type], ENSEMBLE_WATCH_PATH: path };
  // With JSON, standard output has nothing else.
  const stdio = stdioWith(deps.descriptors ?? []).toSpliced(0, 2, "ignore", isJson ? 2 : 1);
  const end = await runProgram(program, { env, signal, stdio });
  if (end !== null) remark(`'${program[0] ?? ""}' ${end}`);
}
