/**
 * Counts the open nodes of a stored history without building its tree, for which a machine with a
 * running server may lack the memory. It takes two passes: `replay` remembers what the log does to
 * ACLs, and `count` then goes through the snapshot.
 */
import { OpCode, decodeTxn, effectiveParts } from "../../wire/index.ts";
import type { SingleTxn, SnapshotSink } from "../../wire/index.ts";
import { CONFIG_PATH } from "../data-tree.ts";
import { ownerOf } from "../writes/create-mode.ts";
import { OPEN_ACL_INDEX } from "./acl-table.ts";
import { ClosedNodes, publicPerms, type OpenNodes } from "./open-nodes.ts";

interface LoggedNode {
  readonly perms: number;
  /** Undefined if the node is older than the log. */
  readonly owner: bigint | undefined;
}

export class StoredAcls {
  /** Null for a deleted node. */
  readonly #logged = new Map<string, LoggedNode | null>();
  readonly #closedSessions = new Set<bigint>();
  readonly #closed = new ClosedNodes();
  #nodeCount = 0;
  #rootPerms = 0;
  #configPerms = 0;
  readonly #counted: ((path: string, perms: number) => void) | undefined;

  /** @param counted gets each node, with the permissions that everybody has on it. */
  constructor(counted?: (path: string, perms: number) => void) {
    this.#counted = counted;
  }

  /** Takes the next transaction after the snapshot. @throws WireError */
  replay(payload: Buffer): void {
    const { header, txn } = decodeTxn(payload);
    for (const part of effectiveParts(txn)) this.#remember(part, header.clientId);
  }

  /** Returns the sink for the snapshot. Call it once, after the last transaction. */
  count(): SnapshotSink {
    for (const [path, node] of this.#logged) {
      if (node?.owner !== undefined) this.#add(path, node.perms, node.owner);
    }
    const permsByIndex = new Map([[OPEN_ACL_INDEX, publicPerms(null)]]);
    return {
      session: () => undefined,
      acl: (index, acl) => void permsByIndex.set(index, publicPerms(acl)),
      node: ({ path: stored, aclIndex, stat }) => {
        const path = stored === "" ? "/" : stored;
        const logged = this.#logged.get(path);
        if (logged === null || logged?.owner !== undefined) return;
        this.#add(path, logged?.perms ?? permsByIndex.get(aclIndex) ?? 0, stat.ephemeralOwner);
      },
    };
  }

  get openNodes(): OpenNodes {
    return this.#closed.others(this.#nodeCount, this.#rootPerms, this.#configPerms);
  }

  #remember(txn: SingleTxn, sessionId: bigint): void {
    if ("parentCVersion" in txn) {
      const session = "ephemeral" in txn && txn.ephemeral ? sessionId : 0n;
      const owner = ownerOf(txn.type, "ttlMs" in txn ? txn.ttlMs : -1, session);
      this.#logged.set(txn.path, { perms: publicPerms(txn.acl), owner });
    } else if (txn.type === OpCode.setACL) {
      const owner = this.#logged.get(txn.path)?.owner;
      this.#logged.set(txn.path, { perms: publicPerms(txn.acl), owner });
    } else if (txn.type === OpCode.delete || txn.type === OpCode.deleteContainer) {
      this.#logged.set(txn.path, null);
    } else if (txn.type === OpCode.closeSession) {
      this.#closedSessions.add(sessionId);
    }
  }

  #add(path: string, perms: number, owner: bigint): void {
    if (this.#closedSessions.has(owner)) return;
    this.#counted?.(path, perms);
    this.#nodeCount += 1;
    this.#closed.add(perms, 1);
    if (path === "/") this.#rootPerms = perms;
    if (path === CONFIG_PATH) this.#configPerms = perms;
  }
}
