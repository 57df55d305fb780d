/**
 * Creates the roots of tenants and rewrites the ACLs below them, while this server leads. It checks
 * all their znodes once after each election and each change, because ZooKeeper may have led in the
 * meantime. A root gets its ACL only after a pass that found nothing else to do, so its ACL
 * records that an adoption is complete. Nothing is ever deleted.
 */
import type { Clock } from "../../base/index.ts";
import type { TenancyRules, TenantRule } from "../../config/index.ts";
import { NodeKind, correctedAcl, stateOfTenant, type DataTree } from "../../tree/index.ts";
import { Perms, openAcl, parentPath } from "../../wire/index.ts";
import type { Replica } from "../replica/replica.ts";
import type { RecordWriter } from "./record-writer.ts";

/** The work of one step: about a millisecond's, and few enough writes for clients to wait for. */
const EXAMINED_MAX = 2000;
const PROPOSED_MAX = 200;
const STEP_MS = 20;

/** Each failed write is logged. One may fail for as long as the memory is full. */
const RETRY_MS = 2000;

const READABLE = [{ perms: Perms.read, id: { scheme: "world", id: "anyone" } }];

export class TenantKeeper {
  readonly #replica: Replica;
  readonly #clock: Clock;
  readonly #writer: RecordWriter;
  /** What `#checked` and `#round` are about. */
  #term: readonly [leader: object, tree: DataTree, tenancy: TenancyRules] | undefined;
  readonly #checked = new Set<TenantRule>();
  #round: Iterator<"examined" | "proposed"> | undefined;
  #nextRoundMs = 0;
  /** A step waits until this is applied, so that it sees all that was proposed before it. */
  #awaitedZxid = 0n;
  #nextStepMs = 0;

  constructor(replica: Replica, writer: RecordWriter, clock: Clock) {
    this.#writer = writer;
    this.#replica = replica;
    this.#clock = clock;
  }

  /** @param tenancy - the recorded rules; undefined unless this server leads the sessions. */
  tick(nowMs: number, tenancy: TenancyRules | undefined): void {
    if (nowMs < this.#nextStepMs) return;
    this.#nextStepMs = nowMs + STEP_MS;
    const { tree, isServing, peer } = this.#replica;
    if (!isServing || peer.leader?.isBeingReplaced !== false || tenancy === undefined) {
      this.#term = undefined;
      this.#round = undefined;
      return;
    }
    const term = [peer.leader, tree, tenancy] as const;
    if (term.some((part, index) => part !== this.#term?.[index])) this.#begin(term);
    if (tree.lastProcessedZxid >= this.#awaitedZxid) this.#work(tenancy);
    if (this.#round !== undefined) this.#replica.turns.stayAlert();
  }

  #begin(term: readonly [object, DataTree, TenancyRules]): void {
    this.#awaitProposals();
    [this.#term, this.#round, this.#nextRoundMs] = [term, undefined, 0];
    this.#checked.clear();
  }

  #awaitProposals(): void {
    const nextZxid = this.#replica.peer.leader?.nextZxid ?? 0n;
    // The first zxid of an epoch has no transaction before it.
    this.#awaitedZxid = BigInt.asUintN(32, nextZxid) > 1n ? nextZxid - 1n : 0n;
  }

  #work({ tenants }: TenancyRules): void {
    if (this.#round === undefined && this.#clock.monotonicMs() < this.#nextRoundMs) return;
    this.#round ??= this.#keepAll(tenants);
    const done = { examined: 0, proposed: 0 };
    while (this.#round && done.examined < EXAMINED_MAX && done.proposed < PROPOSED_MAX) {
      const next = this.#round.next();
      if (next.done === true) this.#round = undefined;
      else done[next.value] += 1;
    }
    if (done.proposed > 0) this.#awaitProposals();
    this.#nextRoundMs = this.#clock.monotonicMs() + RETRY_MS;
  }

  /** New tenants do not wait for the znodes of the others. */
  *#keepAll(tenants: readonly TenantRule[]): Generator<"examined" | "proposed"> {
    const { tree } = this.#replica;
    const byRoot = Map.groupBy(tenants, ({ path }) => tree.getNode(path) !== undefined);
    for (const { path } of byRoot.get(false) ?? []) yield* this.#create(path);
    for (const tenant of byRoot.get(true) ?? [])
      if (!this.#checked.has(tenant)) yield* this.#check(tenant);
  }

  /** The leader's own rules add the tenant's entry to the ACL of its root. */
  *#create(path: string, acl = openAcl): Generator<"proposed"> {
    const parent = this.#replica.tree.getNode(parentPath(path));
    if (parent === undefined) yield* this.#create(parentPath(path), READABLE);
    else if (parent.kind === NodeKind.ephemeral) return;
    this.#writer.create(path, Buffer.alloc(0), acl);
    yield "proposed";
  }

  *#check(tenant: TenantRule): Generator<"examined" | "proposed"> {
    const { tree } = this.#replica;
    const rootAcl = () => {
      const root = tree.getNode(tenant.path);
      return root && tree.aclOf(root);
    };
    if (stateOfTenant(tenant, rootAcl()) === "PathTaken") return;
    let isClean = true;
    for (const node of tree.table.walk(tenant.path)) {
      const acl = correctedAcl(tenant, tree.aclOf(node), false);
      if (acl === null || node.path === tenant.path) {
        yield "examined";
        continue;
      }
      isClean = false;
      this.#writer.setAcl(node.path, acl, node.aversion);
      yield "proposed";
    }
    const stored = rootAcl();
    if (!isClean || stored === undefined) return;
    const acl = correctedAcl(tenant, stored, true);
    if (acl === null) return void this.#checked.add(tenant);
    this.#writer.setAcl(tenant.path, acl, -1);
    yield "proposed";
  }
}
