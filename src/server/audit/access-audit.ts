/**
 * Audit records that ZooKeeper lacks: failed logins, admin port changes, certificate rotations, and
 * admitted or refused servers. The admin port and TLS start before the audit log's directory may be
 * written, so early records are buffered here.
 */
import type { X509Certificate } from "node:crypto";
import { formatHex, type Id } from "../../wire/index.ts";
import { formatUsers, type AuditRecord } from "./audit-record.ts";
import { RecordBudget } from "./record-budget.ts";

/** Maximum length of untrusted text. */
const TEXT_LENGTH_MAX = 256;
/** Maximum records buffered until the log opens, early in startup. */
const EARLY_MAX = 1000;

export interface LoginRefusal {
  /** Never client input: a client may have sent a password in place of the scheme. */
  readonly scheme?: string | undefined;
  /** Must have no secret. */
  readonly reason: string;
}

/** The other end of a connection, as far as it is known. */
export interface Caller {
  readonly remoteAddress: string;
  /** 0 without a session. */
  readonly sessionId?: bigint;
  readonly authInfo?: readonly Id[];
}

export type AuditedMember = Pick<AuditRecord, "ip" | "server" | "port" | "user" | "certificate">;

/** An admin command that changes something. It has a `reason` if it has failed. */
export type AdminChange = Pick<AuditRecord, "operation" | "target" | "claimedUser" | "reason">;

interface Certificates {
  readonly own: X509Certificate;
  readonly trusted: readonly X509Certificate[];
}

export class AccessAudit {
  readonly #budget = new RecordBudget((record) => this.#write?.(record));
  readonly #early: AuditRecord[] = [];
  /** Null while nothing is recorded. */
  #write: ((record: AuditRecord) => void) | null = null;

  constructor(isEnabled: boolean) {
    if (!isEnabled) return;
    this.#write = (record): void => {
      if (this.#early.length < EARLY_MAX) this.#early.push(record);
    };
  }

  /** Passes on the records so far, and all later ones. */
  open(write: (record: AuditRecord) => void): void {
    this.#write = write;
    for (const record of this.#early.splice(0)) write(record);
  }

  /** Reports what was left out. Later events are ignored. */
  close(): void {
    this.#budget.endPeriod();
    this.#write = null;
  }

  loginRefused(port: "client" | "admin" | "metrics", caller: Caller, refusal: LoginRefusal): void {
    const { remoteAddress: ip, sessionId = 0n, authInfo = [] } = caller;
    const session = sessionId === 0n ? undefined : formatHex(sessionId);
    const user = formatUsers(authInfo);
    this.#offer({ session, user, ip, operation: "login", port, ...refusal, result: "failure" });
  }

  adminChanged({ remoteAddress: ip, authInfo = [] }: Caller, change: AdminChange): void {
    const texts = { target: truncate(change.target), claimedUser: truncate(change.claimedUser) };
    const record = {
      ...change,
      ...texts,
      user: truncate(formatUsers(authInfo)),
      ip,
      port: "admin",
    };
    // A flood of refusals must not hide a change that was made.
    if (change.reason === undefined) this.#write?.({ ...record, result: "success" });
    else this.#offer({ ...record, result: "failure" });
  }

  /** Records the start of a feed or, with a `reason`, its refusal or termination. */
  feed({ remoteAddress: ip, sessionId = 0n, authInfo = [] }: Caller, reason?: string): void {
    const user = truncate(formatUsers(authInfo));
    const record = { session: formatHex(sessionId), user, ip, operation: "feed", port: "client" };
    if (reason === undefined) this.#write?.({ ...record, result: "success" });
    else this.#offer({ ...record, reason, result: "failure" });
  }

  memberAdmitted(member: AuditedMember): void {
    // Several members may share an address.
    const source = [member.ip, member.server].join(" ");
    this.#offer({ ...member, operation: "memberConnect", result: "success" }, source);
  }

  memberRefused(member: AuditedMember, refusal: LoginRefusal): void {
    this.#offer({ ...member, ...refusal, operation: "memberConnect", result: "failure" });
  }

  certificatesChanged(port: string, { own, trusted }: Certificates): void {
    this.#write?.({
      operation: "certificateChange",
      port,
      certificate: own.fingerprint256,
      trusted: trusted.map(({ fingerprint256 }) => fingerprint256).join(","),
      result: "success",
    });
  }

  certificatesRefused(port: string, reason: string): void {
    this.#offer({ operation: "certificateChange", port, reason, result: "failure" });
  }

  #offer(record: AuditRecord, source = record.ip ?? ""): void {
    if (this.#write === null) return;
    this.#budget.offer(
      { ...record, user: truncate(record.user), reason: truncate(record.reason) },
      source,
    );
  }
}

function truncate(text: string | undefined): string | undefined {
  if (text === undefined || text.length <= TEXT_LENGTH_MAX) return text;
  return `${text.slice(0, TEXT_LENGTH_MAX)}...`;
}
