/**
 * Runs an ensemble on this machine: the local adapter of the planner. In each pass it observes
 * processes, directories and the reports of members, asks the planner for the next action, and
 * carries it out. It repeats this until the ensemble is stopped. The specification may change
 * meanwhile. Events go to a listener, which decides what to print.
 */
import { randomBytes } from "node:crypto";
import { toError, type Clock } from "../../base/index.ts";
import { FileError } from "../../system/files/index.ts";
import { PortError } from "../../system/ports/index.ts";
import type { Ensemble } from "../api/index.ts";
import { saslStepOf } from "../login-settings.ts";
import { isLeaderServing } from "../member-settings.ts";
import {
  FailedHandOvers,
  MembershipCache,
  NetworkMemberAccess,
  operatorDigest,
} from "../members/index.ts";
import type { MemberAccess } from "../members/member-access.ts";
import { operatorCredentials } from "../members/operator-digest.ts";
import { OperatorError } from "../operator-error.ts";
import type { EnsembleStep } from "../plan/ensemble-action.ts";
import { hasQuorum, viewEnsemble } from "../plan/ensemble-view.ts";
import { planEnsemble, type EnsembleWanted } from "../plan/index.ts";
import { Announcer, type EnsembleEvent } from "./announcer.ts";
import { executeAction } from "./execute-action.ts";
import { explainMember } from "./explain-member.ts";
import { renewMemberPorts } from "./local-children.ts";
import { LocalFolder, type LocalFolderOptions } from "./local-folder.ts";
import type { MemberEvent, MemberReport } from "./local-member.ts";
import { LocalProcesses } from "./local-processes.ts";
import { LocalTenants } from "./local-tenants.ts";
import { localServerLine } from "./member-files.ts";
import type { ServerCommand } from "./member-process.ts";
import { observeLocal, type LocalObservation, type LocalParts } from "./observe.ts";
import { describeProgress, type Progress } from "./progress.ts";
import { WakeableDelay } from "./wakeable-delay.ts";

/** The ensemble to run, and how to run it. */
export interface LocalEnsembleOptions extends Omit<LocalFolderOptions, "onWait" | "onNote"> {
  readonly server: ServerCommand;
  readonly clock: Clock;
  /** Called for everything that happens, in order. */
  readonly onEvent: (event: LocalEvent) => void;
}

/** Something that happened. */
export type LocalEvent =
  | MemberEvent
  | Exclude<EnsembleEvent, { readonly kind: "stillWaiting" }>
  /** No quorum has served for some time, because of these members. */
  | { readonly kind: "stillWaiting"; readonly members: readonly ExplainedMember[] }
  /** An action was carried out, or failed. */
  | ({ readonly kind: "progress" } & Progress);

/** A member, and a sentence that explains why it does not serve. */
export interface ExplainedMember extends MemberReport {
  readonly reason: string;
}

/** Pause after an action, before its effect is observed. */
const AFTER_ACTION_MS = 20;
/** Pause after a pass that failed. */
const AFTER_FAILURE_MS = 2_000;
/** Pause while waiting for something that only members can report. */
const POLL_MS = 100;
/** Pause while the ensemble matches its spec. A process exit is noticed at once regardless. */
const IDLE_MS = 1_000;
/** How long a change of leader may leave the ensemble without a quorum. */
const FAILOVER_GRACE_MS = 4_000;

const PASSWORD_BYTES = 24;

export class LocalEnsemble {
  readonly #options: LocalEnsembleOptions;
  readonly #folder: LocalFolder;
  readonly #processes: LocalProcesses;
  readonly #tenants: LocalTenants;
  readonly #members: MemberAccess;
  readonly #announcer: Announcer;
  /** The operator's password, new for each run, because the operator starts all members. */
  readonly #adminPassword = randomBytes(PASSWORD_BYTES).toString("base64url");
  readonly #membership = new MembershipCache();
  /** The pause between two passes. */
  readonly #delay = new WakeableDelay();
  #ensemble: Ensemble;
  #isStopping = false;
  /** Aborts the current pass. */
  #passAbort = new AbortController();
  #failure: Error | null = null;
  readonly #failedHandOvers = new FailedHandOvers();
  #quorumSeenMs: number | null = null;
  /** The error of the last pass if it failed, so that a repetition is not reported. */
  #lastError: string | null = null;

  private constructor(options: LocalEnsembleOptions, folder: LocalFolder) {
    const { clock, server, onEvent } = options;
    this.#options = options;
    this.#folder = folder;
    this.#ensemble = options.ensemble;
    this.#tenants = new LocalTenants(options.folder, (text) => onEvent({ kind: "note", text }));
    this.#processes = new LocalProcesses({
      clock,
      describe: (sid) => {
        const { host } = folder;
        return { portsOf: () => folder.portsOf(sid), host, paths: folder.pathsOf(sid), server };
      },
      onEvent: (event) => {
        onEvent(event);
        if (event.kind === "memberFailed" || event.kind === "memberStopped") this.#delay.wake();
      },
      // Not part of a pass, which may be waiting for the program that has taken the admin port.
      beforeRestart: (sid) =>
        renewMemberPorts(folder, sid).catch((error: unknown) => {
          if (!this.#isStopping) this.#noteFailure(error);
        }),
      onFailure: (error) => this.#fail(error),
    });
    this.#members = new NetworkMemberAccess({
      portsOf: (_, sid) => {
        const { adminPort, clientPort } = folder.portsOf(sid);
        return { admin: adminPort, client: clientPort };
      },
      lineOf: (_, sid, role) => localServerLine(folder.portsOf(sid), role, folder.host),
    });
    const report = (): MemberReport[] => this.report();
    const announce = (event: EnsembleEvent): void => {
      if (event.kind === "stillWaiting") void this.#explainWait();
      else onEvent(event);
    };
    this.#announcer = new Announcer({ report, onEvent: announce }, clock.monotonicMs());
  }

  /**
   * Opens the directory and claims the ports, but starts nothing yet. Leaves nothing behind if it
   * fails.
   *
   * @throws FileError, PortError, or OperatorError LOCKED or UNSUPPORTED_CHANGE.
   */
  static async open(options: LocalEnsembleOptions): Promise<LocalEnsemble> {
    const { onEvent } = options;
    const folder = await LocalFolder.open({
      ...options,
      onWait: (reason) => onEvent({ kind: "waiting", reason }),
      onNote: (text) => onEvent({ kind: "note", text }),
    });
    return new LocalEnsemble(options, folder);
  }

  /**
   * Runs the ensemble until `stop()` has taken effect, then releases the directory.
   *
   * @throws OperatorError when the ensemble cannot run, after every member has been stopped.
   */
  async run(): Promise<void> {
    try {
      this.#folder.saveLogin(this.operatorLogin);
      while (!this.#isStopping) {
        // A new one for each pass, because derived signals would accumulate on a long-lived one.
        this.#passAbort = new AbortController();
        const pass = this.#reconcileOnce(this.#passAbort.signal);
        await this.#delay.pause(await pass.catch((error: unknown) => this.#noteFailure(error)));
      }
    } catch (error) {
      // Ignore errors of work that `stop()` has aborted.
      if (!this.#isStopping) this.#fail(toError(error));
    }
    this.#processes.stop();
    await this.#processes.stopped;
    this.#folder.close();
    if (this.#failure !== null) throw this.#failure;
  }

  /**
   * Changes the wanted state of the ensemble.
   *
   * @throws OperatorError UNSUPPORTED_CHANGE when `ensemble` has another name or namespace.
   */
  setDesired(ensemble: Ensemble): void {
    const { name, namespace } = this.#ensemble.metadata;
    if (ensemble.metadata.name !== name || ensemble.metadata.namespace !== namespace) {
      throw new OperatorError(
        "UNSUPPORTED_CHANGE",
        `metadata: expected '${namespace}/${name}', because the name is immutable, found ` +
          `'${ensemble.metadata.namespace}/${ensemble.metadata.name}'`,
      );
    }
    this.#ensemble = ensemble;
    this.#delay.wake();
  }

  /** Stops all members, the leader last; `run()` then returns. */
  stop(): void {
    this.#isStopping = true;
    this.#passAbort.abort();
    this.#delay.wake();
  }

  /** Kills all members at once. Call `stop()` first. */
  kill(): void {
    this.#processes.kill();
  }

  /** The superuser's `user:password` for this run. */
  get operatorLogin(): string {
    return operatorCredentials(this.#adminPassword);
  }

  /** Returns the members as they were last seen. */
  report(): MemberReport[] {
    return this.#processes.report();
  }

  async #explainWait(): Promise<void> {
    const { ensembleUid } = this.#folder.state;
    const explained = this.report().map(async (member): Promise<ExplainedMember[]> => {
      const reason = await explainMember(member, ensembleUid);
      return reason === null ? [] : [{ ...member, reason }];
    });
    const members = (await Promise.all(explained)).flat();
    // All members serve by now, for example after the machine has slept.
    if (members.length === 0 || this.#isStopping) return;
    this.#options.onEvent({ kind: "stillWaiting", members });
  }

  /** Makes one pass: observes, plans, and carries out one action. @returns how long to pause. */
  async #reconcileOnce(signal: AbortSignal): Promise<number> {
    const ensemble = this.#ensemble;
    this.#tenants.write(ensemble.spec);
    const wanted = wantedOf(ensemble);
    let observation = await this.#observe(ensemble, false, signal);
    let step = planEnsemble(wanted, observation.observed);
    if (needsAction(step)) {
      observation = await this.#observe(ensemble, true, signal);
      step = planEnsemble(wanted, observation.observed);
    }
    signal.throwIfAborted();
    const nowMs = this.#options.clock.monotonicMs();
    const view = viewEnsemble(wanted, observation.observed);
    this.#announcer.update(view, step, nowMs);
    if (hasQuorum(view)) {
      this.#quorumSeenMs = nowMs;
      this.#processes.noteServed();
    } else if (this.#quorumSeenMs !== null && nowMs - this.#quorumSeenMs < FAILOVER_GRACE_MS) {
      // A short loss, as during a change of leader, is no reason to act.
      return POLL_MS;
    }
    return this.#act(ensemble, step, observation, signal);
  }

  /** @param isFresh - whether to read everything again, even if it is known. */
  async #observe(
    ensemble: Ensemble,
    isFresh: boolean,
    signal: AbortSignal,
  ): Promise<LocalObservation> {
    const observation = await observeLocal(
      {
        ...this.#partsFor(ensemble),
        target: { ensemble, adminPassword: this.#adminPassword, imported: null },
        knownMembership: (reports) => (isFresh ? null : this.#membership.recall(reports)),
        failedHandOvers: (leader) => this.#failedHandOvers.under(leader),
      },
      signal,
    );
    this.#membership.note(observation.observed);
    return observation;
  }

  async #act(
    ensemble: Ensemble,
    step: EnsembleStep,
    observation: LocalObservation,
    signal: AbortSignal,
  ): Promise<number> {
    const { action } = step;
    if (action.kind === "none") this.#lastError = null;
    if (!needsAction(step)) return action.kind === "none" ? IDLE_MS : POLL_MS;
    // Report the reason first, because the process then reports its end itself.
    if (action.kind === "deletePod") this.#reportProgress(describeProgress(step));
    try {
      await executeAction(action, observation, this.#partsFor(ensemble), signal);
    } catch (error) {
      if (action.kind === "transferLeadership") this.#failedHandOvers.note(action.from);
      throw error;
    }
    this.#lastError = null;
    if (action.kind !== "deletePod") this.#reportProgress(describeProgress(step));
    return AFTER_ACTION_MS;
  }

  #reportProgress(progress: Progress | null): void {
    if (progress !== null) this.#options.onEvent({ kind: "progress", ...progress });
  }

  /**
   * Reports a failed pass, and keeps the ensemble running if it has served before. Otherwise, or
   * if the error is unexpected, rethrows the error. Returns how long to pause.
   */
  #noteFailure(error: unknown): number {
    const isKnown =
      error instanceof OperatorError || error instanceof FileError || error instanceof PortError;
    if (!isKnown || this.#quorumSeenMs === null || this.#isStopping) throw error;
    const note = error.message.replaceAll("\n", "; ");
    if (note !== this.#lastError) this.#reportProgress({ reason: "ActionFailed", note });
    this.#lastError = note;
    return AFTER_FAILURE_MS;
  }

  #partsFor({ spec }: Ensemble): LocalParts {
    return {
      folder: this.#folder,
      processes: this.#processes,
      members: this.#members,
      decisions: {
        config: this.#tenants.configOf(spec),
        env: spec.podTemplate.env ?? [],
        operatorDigest: operatorDigest(this.#adminPassword),
      },
    };
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    this.stop();
  }
}

function needsAction({ action }: EnsembleStep): boolean {
  return action.kind !== "none" && action.kind !== "wait";
}

function wantedOf({ spec }: Ensemble): EnsembleWanted {
  return {
    replicas: spec.replicas,
    observers: spec.observers,
    isPaused: false,
    isHibernated: false,
    isDeleted: false,
    isLeaderServing: isLeaderServing(spec.config),
    rebalancesClients: spec.rebalanceClients === true,
    import: null,
    recovery: null,
    saslStep: saslStepOf(spec.config),
    retention: spec.storage.retention,
  };
}
