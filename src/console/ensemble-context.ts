/**
 * One ensemble as the console sees it. It holds a session only while a page is open, so an idle
 * console costs the ensemble nothing.
 */
import { randomBytes } from "node:crypto";
import { auditName, AdminContext, type AdminContextOptions } from "../admin/actions/index.ts";
import type { AdminLogins } from "../admin/index.ts";
import { ZkError, type EnsembleClient } from "../client/index.ts";
import type { Unavailable } from "./api/call.ts";
import type { Backups } from "./backups/backups.ts";
import { ConsoleError } from "./console-error.ts";

export interface EnsembleContextOptions extends AdminContextOptions {
  /** The display name. */
  readonly name: string;
  /** The chroot of the sessions that `connect` opens. @default "" */
  readonly chroot?: string;
  /** Opens a session that is not renewed. */
  readonly connect: () => Promise<EnsembleClient>;
  /** The credentials with which the checks read the tree. @default those of the target */
  readonly checksAs?: AdminLogins;
  /** Returns a member's Kubernetes node. Only set for pods, whose other ports are unreachable. */
  readonly nodeOf?: (member: { readonly name: string }) => Promise<string | undefined>;
  /** The backups, or why there are none. @default the advice to pass --archive */
  readonly backups?: Backups | Unavailable;
}

/** How long the session and the cached parts outlive the last call. */
const IDLE_MS = 60_000;
/** An ordinary election is over within this time. */
const RECONNECT_MS = 2000;

export class EnsembleContext extends AdminContext<EnsembleContextOptions> {
  #reader: Promise<EnsembleClient> | undefined;
  #readerId: bigint | null = null;
  #calls = 0;
  #idleTimer: NodeJS.Timeout | undefined;

  /** The id of the last session for reads; null if there was none. */
  get readerId(): bigint | null {
    return this.#readerId;
  }

  /** Converts an absolute path to one relative to the chroot. Returns null outside it. */
  treePathOf(path: string): string | null {
    const { chroot = "" } = this.options;
    return path.startsWith(`${chroot}/`) ? path.slice(chroot.length) : null;
  }

  /** Returns the session that all users share for reads. Ask again for each round of reads. */
  async reader(): Promise<EnsembleClient> {
    const opening = (this.#reader ??= this.options.connect());
    const forget = (): void => {
      if (this.#reader === opening) this.#reader = undefined;
    };
    opening.catch(forget);
    const client = await opening;
    this.#readerId = client.sessionId;
    if (await isUsable(client)) return client;
    forget();
    return this.reader();
  }

  /**
   * Makes a change in a session of its own. The session has a `digest` identity with the user's
   * name, which the servers' audit log shows, also ZooKeeper's. Nobody knows its password, so no
   * ACL grants it anything. Later reads see the change.
   */
  async changeAs<Result>(
    user: string,
    change: (client: EnsembleClient) => Promise<Result>,
  ): Promise<Result> {
    const client = await this.#connectAs(user);
    try {
      return await change(client);
    } finally {
      const synced = this.#reader?.then((reader) => {
        return reader.sync("/", { signal: AbortSignal.timeout(1000) });
      });
      await Promise.allSettled([client.close(), synced]);
    }
  }

  /** Keeps the session and the parts while `work` runs. */
  async keepAliveDuring(work: () => Promise<void>): Promise<void> {
    this.#calls += 1;
    clearTimeout(this.#idleTimer);
    try {
      await work();
    } finally {
      this.#calls -= 1;
      if (this.#calls === 0)
        this.#idleTimer = setTimeout(() => void this.release(), IDLE_MS).unref();
    }
  }

  /** Closes the session, and drops the parts. The next call begins again. */
  async release(): Promise<void> {
    const reader = this.#reader;
    this.#reader = undefined;
    this.parts.clear();
    await reader?.then(
      (client) => client.close(),
      () => undefined,
    );
  }

  async #connectAs(user: string): Promise<EnsembleClient> {
    const client = await this.options.connect();
    try {
      await client.addAuth("digest", `${auditName(user)}:${randomBytes(16).toString("hex")}`);
      return client;
    } catch (error) {
      await client.close();
      // The servers have the scheme turned off. The console's own log still has the name.
      if (error instanceof ZkError && error.code === "authFailed") return this.options.connect();
      throw error;
    }
  }
}

/** Returns false if the session has ended. @throws ConsoleError if it finds no server in time. */
async function isUsable(client: EnsembleClient): Promise<boolean> {
  if (client.state === "connected") return true;
  try {
    for await (const state of client.states({ signal: AbortSignal.timeout(RECONNECT_MS) })) {
      if (state === "connected" || client.hasEnded) break;
    }
  } catch (cause) {
    throw new ConsoleError("notServing", "No server is serving", { cause });
  }
  return !client.hasEnded;
}
