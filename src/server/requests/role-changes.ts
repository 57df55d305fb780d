/**
 * Starts and stops the service of clients as the server's role changes. Between two roles, clients
 * are retained, paused, served without a quorum, or dropped.
 */
import type { Logger } from "../../base/index.ts";
import type { ServerConfig } from "../../config/index.ts";
import type { PeerEvent } from "../../zab/index.ts";
import type { AuditTrail } from "../audit/index.ts";
import type { ClientConnection } from "../clients/client-connection.ts";
import type { ClientPause } from "../clients/client-pause.ts";
import type { DueOutput } from "../clients/due-output.ts";
import type { GracefulClose } from "../clients/graceful-close.ts";
import type { Feeds } from "../feeds/index.ts";
import type { Replica } from "../replica/replica.ts";
import type { PasswordRenewal } from "../sessions/password-renewal.ts";
import type { SessionService } from "../sessions/session-service.ts";
import type { Tenants } from "../tenants/index.ts";
import type { ClientRetention } from "./client-retention.ts";
import type { ReadOnlyMode } from "./read-only-mode.ts";
import type { RequestRouter } from "./request-router.ts";

export type RoleEvent = Extract<PeerEvent, { kind: "role" }>;

export interface RoleChangesOptions {
  readonly config: ServerConfig;
  readonly logger: Logger;
  readonly audit: AuditTrail | undefined;
  readonly replica: Replica;
  readonly router: RequestRouter;
  readonly sessions: SessionService;
  readonly renewal: PasswordRenewal;
  readonly tenants: Tenants;
  readonly feeds: Feeds;
  readonly retention: ClientRetention;
  readonly readOnly: ReadOnlyMode;
  readonly hold: ClientPause;
  readonly closer: GracefulClose;
  readonly output: DueOutput;
  readonly connections: ReadonlySet<ClientConnection>;
  nowMs(): number;
  /** Called in a new role, before its first request. */
  prepared(): void;
}

export class RoleChanges {
  readonly #options: RoleChangesOptions;
  #isReady = false;

  constructor(options: RoleChangesOptions) {
    this.#options = options;
    // A single server is about to serve, and its first clients may not try again.
    if (!options.config.replicated) options.hold.hold(options.nowMs());
  }

  /** The core may be serving for up to a turn before its role event sets up the sessions. */
  get isReady(): boolean {
    return this.#isReady;
  }

  get takesClients(): boolean {
    return this.#isReady && this.#mayServe();
  }

  change(event: RoleEvent): void {
    // The role may have ended again in the same turn.
    if (!event.serving) this.#leave(event);
    else if (this.#options.replica.isServing) this.#serve(event);
  }

  /** Stops serving, and retains the clients for the next leader if that is safe. */
  suspend(isHandOver: boolean): void {
    if (!this.#isReady) return;
    const { feeds, output, sessions, renewal, audit, retention } = this.#options;
    this.#isReady = false;
    feeds.changes.reset();
    output.flush(Infinity);
    sessions.suspend();
    renewal.restart(false);
    audit?.suspend();
    retention.begin(this.#options.nowMs(), isHandOver);
    if (!retention.isOn) this.dropClients();
  }

  /** Ends a wait for a leader that has taken too long. Call at each turn. */
  tick(nowMs: number): void {
    const { retention, readOnly, replica } = this.#options;
    if (retention.isOverdue(nowMs)) {
      if (this.#isReady) retention.abort("The leader commits nothing");
      else this.dropClients("No leader was found in time");
    }
    if (!retention.isAfterSilence && readOnly.isDue(replica, nowMs)) this.#serveReads();
  }

  dropClients(reason = "The server stops serving"): void {
    const { retention, connections, closer, hold, sessions, audit } = this.#options;
    retention.abort(reason);
    for (const connection of connections) closer.drop(connection);
    hold.release();
    sessions.reset();
    audit?.reset();
  }

  /** Whether this server accepts clients in its current role. */
  #mayServe(): boolean {
    const { config, replica, router } = this.#options;
    if (!replica.isServing) return false;
    const isLeading = config.replicated && replica.peer.role === "leading";
    return !isLeading || (config.leaderServes && router.canPropose);
  }

  #leave({ role, isHandOver }: RoleEvent): void {
    const { config, readOnly, retention, hold } = this.#options;
    readOnly.roleChanged(role, this.#options.nowMs());
    this.suspend(isHandOver);
    if (!config.replicated && hold.isOn) return;
    if (!retention.isOn) this.dropClients();
    // Connects wait only for a leader that is already chosen.
    else if (isHandOver) hold.hold(this.#options.nowMs());
    else if (role === "looking") hold.release();
  }

  #serve({ role, epoch }: RoleEvent): void {
    const { replica, sessions, renewal, tenants, retention, audit, hold } = this.#options;
    const canResume = retention.canResumeIn(epoch) && this.#mayServe();
    if (retention.isOn && !canResume) this.dropClients("The new role cannot resume their requests");
    sessions.begin(false);
    if (role === "leading") sessions.lead(replica.tree.globalSessions);
    renewal.restart(role === "leading");
    sessions.resume(retention.isSameEpoch(epoch));
    tenants.restart();
    this.#options.prepared();
    this.#isReady = true;
    audit?.resume();
    retention.resume(epoch);
    hold.release();
  }

  #serveReads(): void {
    const { replica, sessions, tenants, retention, logger } = this.#options;
    if (retention.isOn) this.dropClients("Read-only mode begins");
    replica.undecided.apply();
    logger.warn("Serving reads without a quorum");
    sessions.begin(true);
    tenants.restart();
  }
}
