/**
 * `kubectl ensemble logs`: the logs of all members as one, in the order of time. With `--follow` it
 * also finds pods that restart, or that come later.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { EnsembleError } from "../../base/index.ts";
import type { ClusterFlags } from "../../kube/index.ts";
import { attempt, readLog, type LogQuery } from "../../kube/user/index.ts";
import { MEMBER_CONTAINER } from "../../operator/index.ts";
import { findEnsemble, listMemberPods } from "../../operator/inspect/index.ts";
import type { ClusterEnsemble } from "../../operator/inspect/index.ts";
import { escapeLine } from "../../system/index.ts";
import { readCount, readTime } from "../shared/option-values.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { Output, type OutputFlags } from "../shared/output/output.ts";
import { formatLogRecord, hasLevel, mergeByTime, parseLogLine, type LogLine } from "./log-lines.ts";
import { stopSignalOf } from "./stop-signal.ts";

export interface LogsFlags extends ClusterFlags, OutputFlags {
  readonly since?: string;
  readonly tail?: string;
  readonly level: string;
  readonly follow?: true;
  readonly previous?: true;
}

/** New lines wait this long for earlier lines of other pods. */
const MERGE_MS = 250;
const POLL_MS = 2000;

export async function runLogs(
  name: string | undefined,
  flags: LogsFlags,
  deps: CommandDeps,
): Promise<void> {
  const { since, tail, previous, level } = flags;
  const nowMs = deps.clock.wallMs();
  const sinceMs = since === undefined ? undefined : nowMs - readTime("--since", since, nowMs);
  const query = {
    sinceSeconds: sinceMs === undefined ? undefined : Math.max(1, Math.ceil(sinceMs / 1000)),
    // With --tail 0, the last line is still needed: new lines are those after it.
    tailLines: tail === undefined ? undefined : Math.max(1, readCount("--tail", tail)),
    previous,
  };
  const target = await findEnsemble(name, flags, deps.env);
  const output = new Output(flags, deps);
  const logs = new MergedLogs(target, query);
  const print = (): void => {
    for (const { record } of logs.take()) {
      if (hasLevel(record, level)) output.result(record, formatLogRecord);
    }
  };
  const pods = await listMemberPods(target);
  const results = await Promise.all(pods.map((pod) => attempt(logs.read(pod.name))));
  const denied = results.find((result) => result?.code === "notAllowed");
  if (denied !== undefined) throw denied;
  if (Number(tail) === 0) logs.take();
  print();
  for (const [index, pod] of pods.entries()) {
    const failure = results[index];
    if (failure === undefined && pod.isRunning) continue;
    const state = [pod.state, pod.detail].filter((part) => part !== null).join(": ");
    const reason = pod.isRunning ? (failure?.message ?? "") : state;
    output.remark(escapeLine(`${pod.name}: ${reason}`));
  }
  if (flags.follow === true) await follow(target, logs, { print, stop: stopSignalOf(deps) });
  else if (results.every((result) => result !== undefined)) {
    const why = target.ensemble.spec.hibernated ? "it is hibernated" : "see its status";
    throw new EnsembleError("notServing", `No pod of ${target.name} has such a log: ${why}`);
  }
}

async function follow(
  target: ClusterEnsemble,
  logs: MergedLogs,
  { print, stop }: { readonly print: () => void; readonly stop: AbortSignal },
): Promise<void> {
  const printing = setInterval(print, MERGE_MS);
  const followed = new Set<string>();
  while (!stop.aborted) {
    // A failure is usually short, and the next poll continues after the last line.
    const pods = await attempt(listMemberPods(target));
    for (const { name } of pods instanceof EnsembleError ? [] : pods) {
      if (followed.has(name)) continue;
      followed.add(name);
      void attempt(logs.read(name, stop)).finally(() => followed.delete(name));
    }
    await sleep(POLL_MS, undefined, { signal: stop }).catch(() => undefined);
  }
  clearInterval(printing);
  print();
}

/** Collects the lines of several pods, each line once. */
class MergedLogs {
  readonly #target: ClusterEnsemble;
  readonly #query: LogQuery;
  readonly #last = new Map<string, LogLine>();
  #waiting: LogLine[] = [];

  constructor(target: ClusterEnsemble, query: LogQuery) {
    this.#target = target;
    this.#query = query;
  }

  /** Reads the new lines of a pod. With `followUntil`, it reads until the container ends. */
  async read(pod: string, followUntil?: AbortSignal): Promise<undefined> {
    const last = this.#last.get(pod);
    // All lines of a pod that comes later are new.
    const first = { ...this.#query, ...(followUntil !== undefined && { tailLines: undefined }) };
    const query = {
      ...(last === undefined ? first : { sinceTime: last.record.time }),
      container: MEMBER_CONTAINER,
      timestamps: true,
      follow: followUntil !== undefined,
    };
    for await (const text of readLog(this.#target.cluster, pod, query, followUntil)) {
      const line = parseLogLine(pod, text);
      if (line === null || line.timeNs <= (last?.timeNs ?? 0n)) continue;
      this.#last.set(pod, line);
      this.#waiting.push(line);
    }
  }

  /** Removes the collected lines, and returns them in the order of time. */
  take(): LogLine[] {
    const lines = mergeByTime(this.#waiting);
    this.#waiting = [];
    return lines;
  }
}
