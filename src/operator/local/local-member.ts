/**
 * One member of a local ensemble: its process, and what is known of it. It carries out orders and
 * never decides anything. A process here corresponds to a pod on Kubernetes. A process that failed
 * and waits for its restart still counts as the same pod.
 */
import { formatAddress, hashText, type Clock } from "../../base/index.ts";
import { createFolder, isDiskFull, readTextIfExists } from "../../system/files/index.ts";
import { dialledHost, type MemberPorts } from "../../system/ports/index.ts";
import { withoutLiveSettings } from "../member-settings.ts";
import type { ObservedPod, ObservedReport } from "../plan/ensemble-observed.ts";
import type { ObservedProcess } from "../plan/index.ts";
import { servesMetrics, type MemberPaths } from "./member-files.ts";
import { MemberProcess, lastConsoleLine } from "./member-process.ts";
import type { ProcessExit, ServerCommand } from "./member-process.ts";

export type ReportedRole = ObservedReport["role"];

export type MemberEvent =
  | { readonly kind: "memberStarted"; readonly id: number; readonly pid: number | null }
  | { readonly kind: "memberStopping"; readonly id: number }
  | { readonly kind: "memberStopped"; readonly id: number }
  /** The process exited unexpectedly. */
  | ({
      readonly kind: "memberFailed";
      readonly id: number;
      /** The last line that it printed; null if it printed nothing. */
      readonly lastWords: string | null;
    } & ProcessExit)
  | { readonly kind: "roleChanged"; readonly id: number; readonly role: ReportedRole };

/** A member as a user sees it. */
export interface MemberReport {
  readonly id: number;
  readonly role: ReportedRole;
  /** Host and port for clients. */
  readonly clientAddress: string;
  /** Host and port of its admin server, for commands and probes over HTTP. */
  readonly adminAddress: string;
  /** Host and port for Prometheus; null if the settings disable this port. */
  readonly metricsAddress: string | null;
  readonly pid: number | null;
  readonly logFile: string;
}

/** The parts that a member is created from. */
export interface LocalMemberOptions {
  /** The ports of its next process; a running process has the same. */
  readonly portsOf: () => MemberPorts;
  /** The address that its ports for clients, commands and metrics listen on. */
  readonly host: string;
  readonly paths: MemberPaths;
  readonly server: ServerCommand;
  readonly clock: Clock;
  readonly onEvent: (event: MemberEvent) => void;
}

/** Milliseconds of service after which earlier failures are forgotten. */
const STABLE_MS = 10_000;

export class LocalMember {
  readonly #options: LocalMemberOptions;
  #process: MemberProcess | null = null;
  /** Counts the pods that the member has had so far. */
  #uid = 0;
  /** The settings that its process was started with, without those that need no restart. */
  #settings: string | null = null;
  #role: ReportedRole = "none";
  #failures = 0;
  #changedAtMs: number | null = null;
  #servingSinceMs: number | null = null;

  constructor(options: LocalMemberOptions) {
    this.#options = options;
  }

  /** Distinguishes its present process from later ones. */
  get uid(): string {
    return String(this.#uid);
  }

  get isRunning(): boolean {
    return this.#process?.isStopping === false;
  }

  /** Returns its process as the planner of processes sees it. */
  observeProcess(isWanted: boolean, nowMs: number): ObservedProcess {
    if (this.#servingSinceMs !== null && nowMs - this.#servingSinceMs >= STABLE_MS) {
      this.#failures = 0;
    }
    return {
      sid: this.#options.paths.id,
      isWanted,
      state: this.#process === null ? "stopped" : this.isRunning ? "running" : "stopping",
      isLeading: this.#role === "leader",
      failures: this.#failures,
      changedAtMs: this.#changedAtMs,
    };
  }

  /** Returns its process as a pod for the planner of ensembles; null if none exists or should. */
  observePod(isWanted: boolean, report: ObservedReport | null): ObservedPod | null {
    if (this.#process === null && !isWanted) return null;
    const isGone = this.#process === null;
    return {
      uid: this.uid,
      state: isGone ? "pending" : this.isRunning ? "running" : "terminating",
      isCurrent: this.#settings === null || this.#settings === this.#readRestartPart(),
      isReady: report?.isSynced === true,
      restarts: this.#failures,
      // A failed process is always restarted: a replacement would be the same as the old process.
      trouble: null,
    };
  }

  /** The digest of the settings that it should have; undefined if there are none. */
  get settingsDigest(): string | undefined {
    const text = this.#readSettings();
    return text === null ? undefined : hashText(text);
  }

  /** Returns its state for the user. */
  report(): MemberReport {
    const { portsOf, paths, host } = this.#options;
    const ports = portsOf();
    const at = (port: number): string => formatAddress({ host: dialledHost(host), port });
    return {
      id: ports.id,
      role: this.#role,
      clientAddress: at(ports.clientPort),
      adminAddress: at(ports.adminPort),
      metricsAddress: servesMetrics(this.#settings) ? at(ports.metricsPort) : null,
      pid: this.#process?.pid ?? null,
      logFile: paths.logFile,
    };
  }

  /** Returns the last line that it printed before it failed; null if it did not fail or print. */
  lastWords(): string | null {
    return this.#failures === 0 ? null : findLastOutput(this.#options.paths);
  }

  /** Starts its process with the present files. @throws FileError */
  start(): void {
    const { paths, server, onEvent } = this.#options;
    // A member that lost its disk begins with an empty one, without a vote.
    createFolder(paths.dataFolder);
    this.#settings = this.#readRestartPart();
    this.#uid += 1;
    const variables = JSON.parse(readTextIfExists(paths.variablesFile) ?? "{}") as object;
    const command = { ...server, env: { ...server.env, ...variables } };
    const started = new MemberProcess(command, paths, (end) => this.#onExit(end));
    this.#process = started;
    onEvent({ kind: "memberStarted", id: paths.id, pid: started.pid });
  }

  /** Counts a failed `start()` like a failed process, so that it is retried with backoff. */
  noteFailedStart(error: Error): void {
    this.#onExit({ exitCode: null, signal: null }, error.message);
  }

  /** Asks its process to end. */
  stop(): void {
    this.#process?.stop();
    this.#changedAtMs = this.#options.clock.monotonicMs();
    this.#options.onEvent({ kind: "memberStopping", id: this.#options.paths.id });
  }

  kill(): void {
    this.#process?.kill();
    // Restart the grace period, because the kernel may need a moment to end the process.
    this.#changedAtMs = this.#options.clock.monotonicMs();
  }

  /** Restarts its process, resetting the crash backoff. */
  replace(): void {
    this.#failures = 0;
    if (this.isRunning) this.stop();
  }

  /** Records the role that the process of `uid` reported; "none" if it did not answer. */
  recordRole(uid: string, role: ReportedRole): void {
    if (uid !== this.uid || !this.isRunning || role === this.#role) return;
    this.#role = role;
    const { paths, clock, onEvent } = this.#options;
    this.#servingSinceMs = role === "none" ? null : clock.monotonicMs();
    onEvent({ kind: "roleChanged", id: paths.id, role });
  }

  #readSettings(): string | null {
    return readTextIfExists(this.#options.paths.settingsFile);
  }

  /** Returns the settings that take effect only on restart. */
  #readRestartPart(): string | null {
    const settings = this.#readSettings();
    if (settings === null) return null;
    const variables = readTextIfExists(this.#options.paths.variablesFile) ?? "";
    return withoutLiveSettings(settings) + variables;
  }

  #onExit(end: ProcessExit, reason?: string): void {
    const { paths, clock, onEvent } = this.#options;
    const { id } = paths;
    const wasStopping = this.#process?.isStopping ?? false;
    this.#process = null;
    this.#role = "none";
    this.#servingSinceMs = null;
    this.#changedAtMs = clock.monotonicMs();
    if (wasStopping) {
      onEvent({ kind: "memberStopped", id });
      return;
    }
    this.#failures += 1;
    onEvent({ kind: "memberFailed", id, ...end, lastWords: reason ?? findLastOutput(paths) });
  }
}

/** Returns the last line of output. A member whose disk is full cannot log why it exited. */
function findLastOutput({ consoleFile, folder }: MemberPaths): string | null {
  const words = lastConsoleLine(consoleFile);
  if (words !== null || !isDiskFull(folder)) return words;
  return `No space left on the device of ${folder}`;
}
