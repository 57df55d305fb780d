/** The ensemble that a subtree is written to: what it will store, and what the writer may do. */
import type { EnsembleClient } from "../../client/index.ts";
import { orNull } from "../../recipes/index.ts";
import { Perms, type Acl } from "../../wire/index.ts";
import { isHidden, retryRead } from "../read-subtree.ts";
import { SubtreeError } from "../subtree-error.ts";
import { formatEntry } from "../subtree-format.ts";
import { Identity } from "./identity.ts";
import { lastingAcl } from "./interim-acl.ts";
import { isProtected, opens, protectAcls, type AclChange, type AclsByPath } from "./protection.ts";
import { Tenants, serverPathOf } from "./tenants.ts";

/** The ACLs that replace those of a source, by path. */
export interface StoredAcls {
  /** Those of tenants, which the servers store whatever a client asks for. */
  readonly imposed: Map<string, readonly Acl[]>;
  /** Those that keep protected znodes closed. */
  readonly kept: Map<string, readonly Acl[]>;
  /** The new protected znodes that have no closed ACL to inherit. */
  readonly exposed: Set<string>;
}

/** The servers have acknowledged an ACL, but stored another. */
export class AclReplaced extends SubtreeError {
  /** Whether the target knows the reason now, so that it will not be asked for again. */
  readonly isExplained: boolean;

  constructor(path: string, stored: readonly Acl[], isExplained: boolean) {
    const list = stored.map(formatEntry).join(",");
    super("unsupported", `Cannot set the ACL of '${path}': the servers store ${list} instead`);
    this.isExplained = isExplained;
  }
}

export class Target {
  readonly client: EnsembleClient;
  readonly root: string;
  readonly writer: Identity;
  readonly tenants: Tenants;
  /** A reload may change the answer, so only concurrent callers share it. */
  #probing: Promise<boolean> | undefined;

  private constructor(client: EnsembleClient, root: string, writer: Identity, tenants: Tenants) {
    this.client = client;
    this.root = root;
    this.writer = writer;
    this.tenants = tenants;
  }

  static async open(client: EnsembleClient, root: string): Promise<Target> {
    await retryRead(() => client.sync(root));
    const writer = await Identity.of(client);
    return new Target(client, root, writer, await Tenants.of(client, root));
  }

  /**
   * Returns the ACLs to compare and write instead of those of the source.
   *
   * @param changes at or below the root, parents first.
   * @param decided the resulting ACLs, shared by the calls for one list of changes.
   */
  async storedAcls(
    changes: readonly AclChange[],
    {
      allowsOpen,
      decided,
    }: { readonly allowsOpen: boolean; readonly decided?: AclsByPath | undefined },
  ): Promise<StoredAcls> {
    const imposed = new Map<string, readonly Acl[]>();
    const others = changes.filter(({ path, acl, old }) => {
      const asked = acl.length === 0 ? (old ?? []) : acl;
      const stored = this.tenants.imposedAcl(path, asked);
      if (stored !== null && asked.length > 0) imposed.set(path, stored);
      return !imposed.has(path);
    });
    const mayOpen = others.some(({ old, acl }) => opens(old, acl));
    const mustDecide = mayOpen || (decided !== undefined && others.length > 0);
    const protects = !allowsOpen && mustDecide && (await this.isProtected());
    if (!protects) return { imposed, kept: new Map(), exposed: new Set() };
    return { imposed, ...(await protectAcls(this.client, others, decided)) };
  }

  /**
   * Sets an ACL, and reads it back if it can.
   *
   * @throws AclReplaced; ZkError.
   */
  async setAcl(path: string, acl: readonly Acl[], aversion: number): Promise<void> {
    const stat = await this.client.setAcl(path, acl, aversion);
    const found = await orNull(this.client.getAcl(path), "noAuth", "noNode");
    if (found?.stat.aversion !== stat.aversion || found.acl.some(isHidden)) return;
    if (this.writer.isStoredAs(acl, found.acl)) return;
    throw new AclReplaced(path, found.acl, await this.tenants.learn(path, acl, found.acl));
  }

  /**
   * Returns an ACL that grants others no more than they have on a znode. It lacks the entries that
   * this client cannot read, so it may have to be completed with the writer's.
   */
  async aclLike(path: string): Promise<readonly Acl[]> {
    const reading = retryRead(() => this.client.getAcl(path));
    const stored = lastingAcl((await orNull(reading, "noAuth"))?.acl ?? []);
    const isClosed = this.tenants.isRootClosed && serverPathOf(this.client, path) === "/";
    const acl = stored
      .filter((entry) => !isHidden(entry))
      .map(({ perms, id }) => ({ perms: isClosed ? perms & Perms.read : perms, id }));
    // Servers take an empty ACL for an open one.
    return acl.length > 0 ? acl : [this.writer.entry];
  }

  /** Whether the root is at, below or above a path whose ACLs are inherited. */
  isProtected(): Promise<boolean> {
    return (this.#probing ??= isProtected(this.client, this.root).finally(() => {
      this.#probing = undefined;
    }));
  }
}
