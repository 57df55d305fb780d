/** What `backup`, `restore` and `move` share: their options, and the wait for the operator. */
import { dump } from "js-yaml";
import { setTimeout as sleep } from "node:timers/promises";
import { countOf, formatDuration, EnsembleError } from "../../base/index.ts";
import type { KubeObject, Manifest, ClusterFlags } from "../../kube/index.ts";
import { attempt } from "../../kube/user/index.ts";
import { STORE } from "../../operator/index.ts";
import { chooseStore, outcomeOf } from "../../operator/inspect/index.ts";
import type { ClusterEnsemble, Outcome } from "../../operator/inspect/index.ts";
import { escapeLine } from "../../system/index.ts";
import { readDuration } from "../shared/option-values.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import type { Output, OutputFlags } from "../shared/output/output.ts";
import { stopSignalOf } from "./stop-signal.ts";

export interface BackupFlags extends ClusterFlags, OutputFlags {
  readonly store?: string;
  readonly name?: string;
  readonly timeout: string;
  readonly dryRun?: true;
}

const POLL_MS = 500;

/** Returns the name of the store that `--store` names, or of the one that fits. */
export async function readStoreName(
  target: ClusterEnsemble,
  given: string | undefined,
): Promise<string> {
  const store = await (given === undefined
    ? chooseStore(target)
    : target.cluster.get(STORE, given));
  return store.metadata.name;
}

export function formatManifest(manifest: Manifest): string[] {
  return [dump(manifest, { skipInvalid: true }).trimEnd()];
}

export function describeRecoveryPoint({ time = "", zxid = "", nodeCount = 0 }: Outcome): string {
  return escapeLine(`${countOf(nodeCount, "node")} as of ${time} (zxid ${zxid})`);
}

/** Waits for the phases of objects, and shows each step. */
export class PhaseWaiter {
  readonly stop: AbortSignal;
  readonly #deps: CommandDeps;
  readonly #output: Output;
  readonly #timeoutMs: number;
  readonly #untimedPhases: readonly string[];
  #shown = "";

  constructor(
    flags: Pick<BackupFlags, "timeout">,
    deps: CommandDeps,
    output: Output,
    untimedPhases: readonly string[] = [],
  ) {
    this.#untimedPhases = untimedPhases;
    this.#timeoutMs = readDuration("--timeout", flags.timeout);
    this.stop = stopSignalOf(deps);
    this.#deps = deps;
    this.#output = output;
  }

  /**
   * Reads an object until it has one of `phases`, or has failed or was refused.
   * @throws EnsembleError `timedOut`, also when the user stops the command.
   */
  until(read: () => Promise<KubeObject>, ...phases: readonly string[]): Promise<Outcome> {
    return this.untilOutcome(async () => outcomeOf(await read()), phases);
  }

  /** Does the same for work that has no object of its own. */
  async untilOutcome<T extends Pick<Outcome, "phase" | "message">>(
    read: () => Promise<T>,
    phases: readonly string[],
  ): Promise<T> {
    const { clock } = this.#deps;
    const startMs = clock.monotonicMs();
    let untimedMs = 0;
    for (;;) {
      const object = await attempt(read());
      if (object instanceof EnsembleError && object.code !== "notServing") throw object;
      const outcome = object instanceof EnsembleError ? null : object;
      if (outcome !== null && [...phases, "Failed", "Refused"].includes(outcome.phase))
        return outcome;
      if (object instanceof EnsembleError) this.#show(object.message);
      else if (outcome?.phase !== "Pending" && outcome?.phase !== "AwaitsConsent") {
        this.#show(`${outcome?.phase ?? ""}: ${outcome?.message ?? ""}`);
      }
      const spentMs = clock.monotonicMs() - startMs;
      const spent = formatDuration(Math.floor(spentMs / 1000) * 1000);
      if (this.#untimedPhases.some((phase) => phase === outcome?.phase)) untimedMs = spentMs;
      if (this.stop.aborted || spentMs - untimedMs >= this.#timeoutMs) {
        const state = outcome === null ? "" : ` (${escapeLine(outcome.message)})`;
        throw new EnsembleError("timedOut", `Stopped waiting after ${spent}${state}`);
      }
      this.#output.progress.show(() => `${outcome?.phase ?? "Waiting"}  ${spent}`);
      await sleep(POLL_MS);
    }
  }

  #show(line: string): void {
    if (line !== this.#shown) this.#output.remark(escapeLine(line));
    this.#shown = line;
  }
}
