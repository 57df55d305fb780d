/**
 * All credentials of one server. This class looks for changed files regularly, and applies reloaded
 * settings of TLS between servers. Without TLS it holds nothing and starts no timer.
 */
import type { Clock, Logger } from "../../base/index.ts";
import type {
  HttpsSettings,
  QuorumTlsSettings,
  ServerConfig,
  TlsSettings,
} from "../../config/index.ts";
import type { ServerSpec } from "../../wire/index.ts";
import { AccessAudit } from "../audit/index.ts";
import { RateLimitedLog } from "../limits/index.ts";
import { Credentials, findNewProblem, type TlsUse } from "./credentials.ts";
import { findMemberProblems } from "./tls-problems.ts";
import { filesError } from "./tls-files.ts";

/** The polling interval for the files. Each handshake also polls them. */
const POLL_MS = 2000;

export class ServerTls {
  /** For warnings about handshakes, which anybody can cause. */
  readonly log: RateLimitedLog;
  /** Records certificates, and who is let in at the ports, with TLS or without. */
  readonly audit: AccessAudit;
  readonly client: Credentials | null;
  readonly metrics: Credentials<HttpsSettings> | null;
  readonly #sid: bigint | null;
  readonly #clock: Clock;
  readonly #logger: Logger;
  #admin: Credentials<HttpsSettings> | null;
  #quorum: Credentials<QuorumTlsSettings> | null;
  #members: () => readonly ServerSpec[];
  #onPoll: (() => void) | undefined;
  #timer: NodeJS.Timeout | undefined;

  /** @throws ConfigError when a file cannot be used. */
  constructor(config: ServerConfig, clock: Clock, logger: Logger) {
    this.log = new RateLimitedLog(logger, clock);
    this.audit = new AccessAudit(config.auditFile !== null);
    this.#sid = config.myId;
    this.#clock = clock;
    this.#logger = logger;
    this.#members = () => [...config.servers.values()];
    this.client = this.#open("client", config.tls);
    this.metrics = this.#open("metrics", config.metrics.https);
    this.#admin = this.#open("admin", config.admin.https);
    this.#quorum = this.#openQuorum(config.live.quorumTls);
  }

  get admin(): Credentials<HttpsSettings> | null {
    return this.#admin;
  }

  get quorum(): Credentials<QuorumTlsSettings> | null {
    return this.#quorum;
  }

  get all(): Credentials[] {
    return [this.client, this.#quorum, this.#admin, this.metrics].filter((one) => one !== null);
  }

  /** Returns the hosts of one member, or of all. An id that no member has gives none. */
  hostsOf(sid: bigint | null | "all"): string[] {
    const members = this.#members().filter((member) => sid === "all" || member.sid === sid);
    return [...new Set(members.flatMap(({ addresses }) => addresses.map(({ host }) => host)))];
  }

  /**
   * Starts to follow the files and the members.
   *
   * @param members - returns the members in force, and those that are proposed.
   * @param onPoll - called after each poll of the files, and after a change of settings.
   */
  start(members: () => readonly ServerSpec[], onPoll: () => void): void {
    this.#members = members;
    this.#onPoll = onPoll;
    for (const { use, problems } of this.all) {
      for (const { message: reason } of problems) {
        this.#logger.warn("TLS handshakes may fail with these files", { use, reason });
      }
    }
    this.#poll();
  }

  stop(): void {
    clearTimeout(this.#timer);
  }

  /**
   * Loads the quorum's stores, which the admin server uses too. Returns a function to apply them.
   *
   * @throws ConfigError when the files cannot be used or have a new problem.
   */
  prepare(next: ServerConfig): () => void {
    try {
      const quorum = this.#openQuorum(next.live.quorumTls);
      const admin = this.#reopenAdmin(next.admin.https);
      refuseNewProblem(quorum, this.#quorum);
      refuseNewProblem(admin, this.#admin);
      return () => this.#replace(quorum, admin);
    } catch (error) {
      if (error instanceof Error) this.audit.certificatesRefused("quorum", error.message);
      throw error;
    }
  }

  #replace(quorum: ServerTls["quorum"], admin: ServerTls["admin"]): void {
    const before = this.all;
    this.#quorum = quorum;
    this.#admin = admin;
    this.#poll();
    for (const one of this.all) {
      if (!before.includes(one)) this.audit.certificatesChanged(one.use, one.files);
    }
  }

  #poll(): void {
    clearTimeout(this.#timer);
    const { all } = this;
    if (all.length === 0) return;
    for (const credentials of all) credentials.refresh();
    this.#onPoll?.();
    this.#timer = setTimeout(() => this.#poll(), POLL_MS).unref();
  }

  #open<Settings extends TlsSettings>(
    use: TlsUse,
    settings: Settings | null,
  ): Credentials<Settings> | null {
    const options = { use, clock: this.#clock, logger: this.#logger, audit: this.audit };
    return settings && new Credentials(settings, options);
  }

  #openQuorum(settings: QuorumTlsSettings | null): Credentials<QuorumTlsSettings> | null {
    if (settings === null) return null;
    const hosts = (): string[] => (settings.checksDialled ? this.hostsOf(this.#sid) : []);
    return new Credentials(settings, {
      use: "quorum",
      clock: this.#clock,
      logger: this.#logger,
      audit: this.audit,
      hosts: () => this.hostsOf(this.#sid),
      moreProblems: (files) => findMemberProblems(files, hosts(), settings.checksAccepted),
    });
  }

  /** Only the files change; the keys `admin.*` wait for a restart. */
  #reopenAdmin(next: HttpsSettings | null): Credentials<HttpsSettings> | null {
    if (this.#admin === null || next === null) return this.#admin;
    const { settings } = this.#admin;
    const { keyStore, crlFile } = next;
    const trustStore = next.trustStore ?? settings.trustStore;
    return this.#open("admin", { ...settings, keyStore, trustStore, crlFile });
  }
}

function refuseNewProblem(next: Credentials | null, before: Credentials | null): void {
  if (next === null) return;
  const problem = findNewProblem(next.problems, before?.problems ?? []);
  if (problem !== undefined)
    throw filesError(next.settings, `valid TLS files (${problem.message})`);
}
