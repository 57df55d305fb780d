/** A transaction builder that infers the result types from the operations. */
import { checkArgument, is } from "./arguments.ts";
import type { CreateModeName, RequestOptions } from "./client-options.ts";
import type { Acl } from "../wire/index.ts";
import { copyData } from "./transaction.ts";
import type { NodeData, TransactionOp, TransactionResult } from "./transaction.ts";

/** How to create a node in a transaction. */
export interface CreateInTransaction {
  /** @default "persistent" */
  readonly mode?: CreateModeName;
  /** @default the client's `defaultAcl` */
  readonly acl?: readonly Acl[];
  readonly ttlMs?: number;
}

type ResultOf<Type extends TransactionResult["type"]> = Extract<TransactionResult, { type: Type }>;
type Commit = (
  ops: readonly TransactionOp[],
  options?: RequestOptions,
) => Promise<TransactionResult[]>;

/** Operations that `commit` applies atomically. */
export class Transaction<Results extends readonly TransactionResult[] = []> {
  readonly #commit: Commit;
  readonly #ops: TransactionOp[] = [];

  /** `EnsembleClient.transaction` makes one. @internal */
  constructor(commit: Commit) {
    this.#commit = commit;
  }

  create(
    path: string,
    data: NodeData = "",
    options: CreateInTransaction = {},
  ): Transaction<[...Results, ResultOf<"create">]> {
    checkArgument("create", "options", options, is.object);
    return this.#with({ type: "create", path, data: copyData(data), ...options });
  }

  /** @param version -1 matches any. */
  delete(path: string, version = -1): Transaction<[...Results, ResultOf<"delete">]> {
    return this.#with({ type: "delete", path, version });
  }

  /** @param version -1 matches any. */
  setData(
    path: string,
    data: NodeData,
    version = -1,
  ): Transaction<[...Results, ResultOf<"setData">]> {
    return this.#with({ type: "setData", path, data: copyData(data), version });
  }

  /** Requires that the node exists and has this version. @param version -1 matches any. */
  check(path: string, version = -1): Transaction<[...Results, ResultOf<"check">]> {
    return this.#with({ type: "check", path, version });
  }

  /** Adds an operation that a recipe has made, such as that of `Queue.putOp`. */
  add<Op extends TransactionOp>(
    op: Op,
  ): Transaction<[...Results, Extract<TransactionResult, Pick<Op, "type">>]> {
    return this.#with(op);
  }

  /**
   * Applies all operations atomically.
   *
   * @returns one result for each operation.
   * @throws MultiError with a code for each operation when one of them fails.
   */
  async commit(options?: RequestOptions): Promise<Results> {
    return (await this.#commit(this.#ops, options)) as unknown as Results;
  }

  #with<More extends readonly TransactionResult[]>(op: TransactionOp): Transaction<More> {
    this.#ops.push(op);
    return this as unknown as Transaction<More>;
  }
}
