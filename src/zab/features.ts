/**
 * The optional kinds of writes that the leader turns into transactions. A server may announce only
 * these to its clients. ZooKeeper servers report none.
 *
 * The core only keeps the facts; the code that turns requests into transactions uses them.
 */
import type { ServerExtensions } from "../wire/index.ts";

export type FeatureSet = Pick<ServerExtensions, "hasKeeperOps" | "hasTtlNodes">;

export class Features {
  /** The features in this server's settings. */
  readonly own: FeatureSet;
  /** The features of the leader, which may be this server. */
  inForce: FeatureSet = {};
  #isLeading = false;

  constructor(own: FeatureSet = {}) {
    this.own = own;
  }

  lead(): void {
    this.inForce = this.own;
    this.#isLeading = true;
  }

  follow({ hasKeeperOps = false, hasTtlNodes = false }: ServerExtensions): void {
    this.inForce = { hasKeeperOps, hasTtlNodes };
    this.#isLeading = false;
  }

  /** A leader does ClickHouse's writes if a learner offers them. Any server can log them. */
  admit({ hasKeeperOps }: ServerExtensions): void {
    if (this.#isLeading && hasKeeperOps === true) this.inForce = { ...this.inForce, hasKeeperOps };
  }
}
