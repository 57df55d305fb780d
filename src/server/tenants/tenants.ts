/**
 * Keeps `auth.tenancy`, which all parts of a server enforce, equal to the rules in the tree, and
 * drives the work that follows from them (decision 0041).
 */
import { messageOf, type Clock, type Logger } from "../../base/index.ts";
import { rulesOfFile, withTenantRules } from "../../config/index.ts";
import type { ServerConfig, Tenancy, TenancyRules, TenantRule } from "../../config/index.ts";
import { stateOfTenant, type DataTree } from "../../tree/index.ts";
import type { TxnView } from "../../wire/index.ts";
import type { ClientConnection } from "../clients/client-connection.ts";
import { PauseReason } from "../clients/framed-socket.ts";
import type { Submission } from "../clients/pending-requests.ts";
import { FileVotes } from "./file-votes.ts";
import { RecordWriter } from "./record-writer.ts";
import { decodeRules, findRecord, succeed } from "./rules-record.ts";
import { TenantKeeper } from "./tenant-keeper.ts";
import { TenantSessions, type TenantSessionsOptions } from "./tenant-sessions.ts";

/** Finds what no transaction of a server announces, such as new voters or a superuser's edit. */
const CHECK_EVERY_MS = 250;
/** After a start or a reload, this server's file may be about to take effect for so long. */
const PENDING_MS = 2000;

export interface TenantsOptions extends Omit<TenantSessionsOptions, "writer"> {
  readonly config: Pick<ServerConfig, "auth" | "live">;
  readonly sid: bigint;
  readonly clock: Clock;
  readonly logger: Logger;
  route(submission: Submission): void;
}

export class Tenants {
  readonly sessions: TenantSessions;
  readonly #options: TenantsOptions;
  readonly #votes: FileVotes;
  readonly #keeper: TenantKeeper;
  /** The rules in the tree, and the zxid that wrote them. */
  #recorded: TenancyRules | undefined;
  #recordedZxid: bigint | undefined;
  /** The file of the last check. */
  #file: Tenancy | undefined;
  /** Without recorded rules: the file in force, and those of its tenants that have no root yet. */
  #unrecorded: { file: Tenancy | undefined; waiting: readonly TenantRule[] } | undefined;
  #checkAtMs = 0;
  #hasServed = false;
  #pendingUntilMs = -Infinity;
  /** Clients whose login the pending file would judge differently, and how long each can wait. */
  readonly #held = new Map<ClientConnection, number>();

  constructor(options: TenantsOptions) {
    const writer = new RecordWriter((submission) => options.route(submission));
    this.#options = options;
    this.#file = options.config.auth.tenantsFile;
    this.sessions = new TenantSessions({ ...options, writer });
    this.#votes = new FileVotes({ ...options, writer });
    this.#keeper = new TenantKeeper(options.replica, options.clock);
  }

  /** Whether this server's file is the one in force; null while no rules are recorded. */
  get fileState(): "in force" | "not in force" | null {
    const { tenantsFile } = this.#options.config.auth;
    if (this.#recorded === undefined) return null;
    const isOwn = tenantsFile && rulesOfFile(tenantsFile).fileHash === this.#recorded.fileHash;
    return isOwn ? "in force" : "not in force";
  }

  /** Call when a session has been opened or resumed, and after each login. */
  identified(connection: ClientConnection): void {
    const nowMs = this.#options.clock.monotonicMs();
    this.#noteFile(nowMs);
    if (this.#isPending(nowMs) && connection.identity.isDisputed) {
      this.#held.set(connection, nowMs + connection.timeoutMs / 4);
      connection.frames.hold(PauseReason.tenants);
    }
    this.sessions.bind(connection);
  }

  /** Call when service begins, before any request is handled. */
  restart(): void {
    const nowMs = this.#options.clock.monotonicMs();
    if (!this.#hasServed) this.#pendingUntilMs = nowMs + PENDING_MS;
    this.#hasServed = true;
    this.#checkAtMs = 0;
    this.#follow(nowMs);
    this.#votes.restart();
    this.sessions.restart(nowMs);
  }

  /** Handles a transaction with `TENANCY_CXID`. */
  applied(txn: TxnView): void {
    if (txn.clientId === 0n) this.#checkAtMs = 0;
    else this.sessions.applied(txn.decode(), this.#options.clock.monotonicMs());
  }

  tick(nowMs: number, isServing: boolean): void {
    this.#noteFile(nowMs);
    if (nowMs >= this.#checkAtMs) {
      this.#checkAtMs = nowMs + CHECK_EVERY_MS;
      this.#follow(nowMs);
      const file = this.#file && rulesOfFile(this.#file);
      if (isServing && !this.#file?.isMissing) this.#votes.advance(file, this.#recorded, nowMs);
    }
    if (this.sessions.step(nowMs)) this.#options.replica.schedule();
    if (this.#held.size > 0) this.#release(nowMs);
    this.#keeper.tick(nowMs, this.#recorded);
  }

  #noteFile(nowMs: number): void {
    const { tenantsFile } = this.#options.config.auth;
    if (tenantsFile === this.#file) return;
    [this.#file, this.#checkAtMs, this.#pendingUntilMs] = [tenantsFile, 0, nowMs + PENDING_MS];
  }

  #isPending(nowMs: number): boolean {
    if (nowMs >= this.#pendingUntilMs) return false;
    return (this.#file && rulesOfFile(this.#file).fileHash) !== this.#recorded?.fileHash;
  }

  #release(nowMs: number): void {
    const isPending = this.#isPending(nowMs);
    for (const [connection, untilMs] of [...this.#held]) {
      if (isPending && nowMs < untilMs) continue;
      this.#held.delete(connection);
      if (this.sessions.mayGoOn(connection)) connection.frames.release(PauseReason.tenants);
    }
  }

  #follow(nowMs: number): void {
    const { config, replica } = this.#options;
    this.#readRecord(replica.tree);
    if (this.#recorded !== undefined) this.#unrecorded = undefined;
    const rules = this.#recorded ?? this.#rulesWithoutRecord(replica.tree);
    if (rules === config.auth.tenancy) return;
    // All parts of the server share these objects, and see the new values when they next read them.
    Object.assign(config.auth, { tenancy: rules });
    Object.assign(config.live, {
      identityLimits: withTenantRules(config.live.identityLimits, rules),
    });
    this.sessions.rulesChanged(nowMs);
  }

  #readRecord(tree: DataTree): void {
    const { logger } = this.#options;
    const record = findRecord(tree);
    if (record?.mzxid === this.#recordedZxid) return;
    this.#recordedZxid = record?.mzxid;
    try {
      this.#recorded = record && decodeRules(record.data);
      if (this.#recorded === undefined) return;
      logger.info("Tenants in force", { tenants: this.#recorded.tenants.length });
    } catch (error) {
      // The files' rules replace what cannot be read.
      this.#recorded = undefined;
      logger.error("Cannot read the recorded tenants", { reason: messageOf(error) });
    }
  }

  /**
   * Until a quorum has a file, as in a rolling restart, a server enforces its own. It lets only
   * those tenants log in that own their root: a leader might know nothing of the others.
   */
  #rulesWithoutRecord(tree: DataTree): TenancyRules | undefined {
    const { tenancy, tenantsFile: file } = this.#options.config.auth;
    const hasRoot = (tenant: TenantRule): boolean => {
      const root = tree.getNode(tenant.path);
      return ["Adopting", "Ready"].includes(stateOfTenant(tenant, root && tree.aclOf(root)));
    };
    const known = this.#unrecorded;
    if (known !== undefined && known.file === file && !known.waiting.some(hasRoot)) return tenancy;
    const rules = file && succeed(known && tenancy, rulesOfFile(file), tree);
    const waiting = new Set(rules?.tenants.filter((tenant) => !hasRoot(tenant)));
    this.#unrecorded = { file, waiting: [...waiting] };
    const tenants = rules?.tenants.map((one) => (waiting.has(one) ? withoutLogins(one) : one));
    return rules && tenants && { ...rules, tenants };
  }
}

function withoutLogins(tenant: TenantRule): TenantRule {
  return { ...tenant, identities: [], passwordHash: "", previousPasswordHash: "" };
}
