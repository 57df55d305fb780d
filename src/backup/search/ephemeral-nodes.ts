/**
 * Follows the ephemeral nodes through a history. ZooKeeper 3.4 and 3.5 do not log which nodes end
 * with a session, so a reader must remember who has created them.
 */
import { OpCode, effectiveParts, type DecodedTxn } from "../../wire/index.ts";

export class EphemeralNodes {
  readonly #owners = new Map<string, bigint>();
  readonly #paths = new Map<bigint, Set<string>>();

  /** Whether the history so far has created `path` as an ephemeral node. */
  has(path: string): boolean {
    return this.#owners.has(path);
  }

  /** Returns the nodes that a session owns now, as far as the history has created them. */
  of(session: bigint, countMax = Infinity): string[] {
    const paths: string[] = [];
    for (const path of this.#paths.get(session) ?? []) {
      if (paths.push(path) === countMax) break;
    }
    return paths;
  }

  /** Returns the transaction with the nodes that it removes, if it ends a session without them. */
  complete(decoded: DecodedTxn): DecodedTxn {
    const { header, txn } = decoded;
    if (txn.type !== OpCode.closeSession || txn.paths !== null) return decoded;
    const paths = this.of(header.clientId);
    return paths.length === 0 ? decoded : { ...decoded, txn: { ...txn, paths } };
  }

  apply({ header: { clientId }, txn }: DecodedTxn): void {
    for (const part of effectiveParts(txn)) {
      if (part.type === OpCode.delete) this.#remove(part.path);
      if (part.type === OpCode.closeSession) {
        for (const path of this.of(clientId)) this.#remove(path);
      }
      if ("ephemeral" in part && part.ephemeral) this.add(part.path, clientId);
    }
  }

  add(path: string, owner: bigint): void {
    this.#remove(path);
    this.#owners.set(path, owner);
    this.#paths.set(owner, (this.#paths.get(owner) ?? new Set<string>()).add(path));
  }

  clear(): void {
    this.#owners.clear();
    this.#paths.clear();
  }

  #remove(path: string): void {
    const owner = this.#owners.get(path);
    if (owner === undefined) return;
    this.#owners.delete(path);
    const paths = this.#paths.get(owner);
    paths?.delete(path);
    if (paths?.size === 0) this.#paths.delete(owner);
  }
}
