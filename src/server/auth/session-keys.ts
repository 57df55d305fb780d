/**
 * Issues and verifies session passwords. Anyone can compute ZooKeeper's from the session id, so the
 * servers generate a key, whose phase says which passwords count (decision 0039). A key file takes
 * precedence: its first entry issues, and all are accepted.
 */
import { createCipheriv, createHmac, timingSafeEqual, type Cipheriv } from "node:crypto";
import { messageOf } from "../../base/index.ts";
import { ConfigError, SESSION_KEY_FILE_KEY, type ServerConfig } from "../../config/index.ts";
import { StorageError, readSessionKeys, type SessionKey } from "../../storage/index.ts";
import { GENERATED_KEY, SESSION_SECRET_BYTES, ZOOKEEPER_KEY } from "../../wire/index.ts";
import { lackingKeys, sessionPassword } from "../../wire/index.ts";
import type { Notification, SessionKeyIds, SessionKeyState } from "../../wire/index.ts";

const PASSWORD_BYTES = 16;
const NO_FILE: readonly SessionKey[] = [{ id: GENERATED_KEY, secret: null }];

/** Where a password comes from. */
export type PasswordKind = "zookeeper" | "generated" | "file";

export interface PasswordHolder {
  /**
   * The kind of password that the client holds. It is `unproven` if the client has shown one kind
   * and was given another, because it may not take the new one.
   */
  passwordKind: PasswordKind | "unproven" | undefined;
}

type GeneratedKey = Pick<SessionKeyState, "secret" | "phase" | "exempt">;

export function newSessionSecret(): Buffer {
  return crypto.getRandomValues(Buffer.alloc(SESSION_SECRET_BYTES));
}

export class SessionKeys {
  /** Returns the generated key. Without one, passwords are ZooKeeper's. */
  generated: () => GeneratedKey | undefined = () => undefined;
  readonly #config: Pick<ServerConfig, "file" | "sessionKeyFile">;
  #keys: readonly SessionKey[] = NO_FILE;
  /** The open connections, by the id of the key that issued their password. */
  readonly #holders = new Map<string, Set<object>>();
  #cipher: { readonly secret: Buffer; readonly blocks: Cipheriv } | undefined;
  readonly #block = Buffer.alloc(PASSWORD_BYTES);
  /** What the other servers' votes have shown since this one started. */
  #hasKeyedPeer = false;
  #hasPeerFile = false;

  /** @throws ConfigError */
  constructor(config: Pick<ServerConfig, "file" | "sessionKeyFile">) {
    this.#config = config;
    this.prepareReload()();
  }

  get hasFile(): boolean {
    return this.#config.sessionKeyFile !== null;
  }

  /** The id of the entry that issues passwords. */
  get issuer(): string {
    return this.#keys[0]!.id;
  }

  /** Whether a password that anyone can compute resumes some session. */
  get isGuessable(): boolean {
    const key = this.generated();
    return this.acceptsZooKeeper(key?.phase !== "keyed" || key.exempt.size > 0);
  }

  /** Whether this server or another one may issue passwords that are not ZooKeeper's. */
  get mayBeKeyed(): boolean {
    return this.hasFile || this.#hasKeyedPeer;
  }

  /** Whether all servers accept the same passwords, as far as this one has caught up. */
  get isUniform(): boolean {
    return !this.hasFile && !this.#hasPeerFile && this.generated()?.phase === "keyed";
  }

  notePeer({ hasSessionKeys = false, lacksKeyFile = false }: Notification): void {
    this.#hasKeyedPeer ||= hasSessionKeys;
    this.#hasPeerFile ||= hasSessionKeys && !lacksKeyFile;
  }

  /** Undefined without a key file. */
  get ids(): SessionKeyIds | undefined {
    const accepted = [...new Set(this.#keys.map(({ id }) => id))];
    const used = accepted.filter((id, at) => at === 0 || this.#holders.get(id)?.size);
    return this.hasFile ? { accepted, used } : undefined;
  }

  /** Whether ZooKeeper's passwords count, given whether the generated key's phase allows them. */
  acceptsZooKeeper(isAllowedByPhase: boolean): boolean {
    return this.#keys.some(
      ({ id }) => id === ZOOKEEPER_KEY || (id === GENERATED_KEY && isAllowedByPhase),
    );
  }

  /** Reads the file, and returns the step that applies it. @throws ConfigError */
  prepareReload(next = this.#config): () => void {
    const { file, sessionKeyFile } = this.#config;
    const place = { file, key: SESSION_KEY_FILE_KEY };
    let keys = this.#keys;
    try {
      if (sessionKeyFile !== null) keys = readSessionKeys(sessionKeyFile);
    } catch (cause) {
      if (!(cause instanceof StorageError)) throw cause;
      const expected = `a key file. ${messageOf(cause.cause)}`;
      throw new ConfigError({ ...place, expected }, { cause });
    }
    const afterRestart =
      next.sessionKeyFile === sessionKeyFile ? keys : keysAt(next.sessionKeyFile);
    const used = [...this.#holders].flatMap(([id, { size }]) => (size > 0 ? id : []));
    // Clients of the other servers may come here after the restart.
    if (next.sessionKeyFile !== sessionKeyFile) used.push(keys[0]!.id);
    for (const list of [keys, afterRestart ?? keys]) {
      const [id] = lackingKeys(
        list.map((key) => key.id),
        [{ used }],
      );
      if (id === undefined) continue;
      const expected = `the path of a file that still lists '${id}', until its clients reconnect`;
      throw new ConfigError({ ...place, expected });
    }
    return () => (this.#keys = keys);
  }

  /** The kind of password that `issue` returns now. */
  get issuedKind(): PasswordKind {
    const { id, secret } = this.#keys[0]!;
    if (secret !== null) return "file";
    const phase = id === GENERATED_KEY ? this.generated()?.phase : undefined;
    return (phase ?? "zookeeper") === "zookeeper" ? "zookeeper" : "generated";
  }

  /** The key counts as used until `release`. */
  issue(sessionId: bigint, holder: PasswordHolder): Buffer {
    const { id, secret } = this.#keys[0]!;
    const kind = this.issuedKind;
    holder.passwordKind = (holder.passwordKind ?? kind) === kind ? kind : "unproven";
    if (this.hasFile) this.#holders.set(id, (this.#holders.get(id) ?? new Set()).add(holder));
    if (secret !== null) return filePassword(secret, sessionId);
    const key = kind === "generated" ? this.generated() : undefined;
    return key === undefined ? sessionPassword(sessionId) : this.#encrypt(key, sessionId);
  }

  release(holder: PasswordHolder): void {
    for (const holders of this.#holders.values()) holders.delete(holder);
  }

  /**
   * Returns the kind of a password that resumes the session, or undefined for a wrong one.
   *
   * @param isExempt whether this server alone knows that the client may hold ZooKeeper's password.
   */
  verify(sessionId: bigint, password: Buffer | null, isExempt = false): PasswordKind | undefined {
    if (password?.length !== PASSWORD_BYTES) return undefined;
    const is = (expected: Buffer): boolean => timingSafeEqual(password, expected);
    const key = this.generated();
    if (key !== undefined && is(this.#encrypt(key, sessionId))) return "generated";
    if (this.#keys.some(({ secret }) => secret !== null && is(filePassword(secret, sessionId))))
      return "file";
    const isAllowed = key?.phase !== "keyed" || key.exempt.has(sessionId) || isExempt;
    const isZooKeepers = this.acceptsZooKeeper(isAllowed) && is(sessionPassword(sessionId));
    return isZooKeepers ? "zookeeper" : undefined;
  }

  /** One AES block is a pseudorandom function of the id, and far cheaper than an HMAC. */
  #encrypt({ secret }: GeneratedKey, sessionId: bigint): Buffer {
    if (this.#cipher?.secret !== secret)
      this.#cipher = { secret, blocks: createCipheriv("aes-256-ecb", secret, null) };
    this.#block.writeBigInt64BE(sessionId);
    return this.#cipher.blocks.update(this.#block);
  }
}

/** Undefined for an unreadable file: a pod gets a new mount only when it restarts. */
function keysAt(path: string | null): readonly SessionKey[] | undefined {
  try {
    return path === null ? NO_FILE : readSessionKeys(path);
  } catch (error) {
    if (error instanceof StorageError) return undefined;
    throw error;
  }
}

function filePassword(secret: NonNullable<SessionKey["secret"]>, sessionId: bigint): Buffer {
  const text = `ensemble session ${BigInt.asUintN(64, sessionId).toString(16)}`;
  return createHmac("sha256", secret).update(text).digest().subarray(0, PASSWORD_BYTES);
}
