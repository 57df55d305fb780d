/**
 * Walks both trees, and gives what differs to the copier. The first scan of a run also creates the
 * missing copies itself, many in a transaction, and reads nothing at the target below them.
 */
import { walkSubtree } from "../../client/walk-subtree.ts";
import { isSameAcl, openAcl } from "../../wire/index.ts";
import { sizeOf } from "../plan-batches.ts";
import { lastingAcl } from "../rules/index.ts";
import { pathAt } from "../subtree-format.ts";
import type { Copier, CopierParts } from "./copier.ts";
import { MirrorError } from "./mirror-error.ts";
import { isMisfit } from "./misfit-copies.ts";
import type { NewParent, SeenPair } from "./pair-reader.ts";
import { isProven } from "./plan-step.ts";
import { isStepFailure, type PathStep } from "./target-writer.ts";

/** The limits of a transaction, which also has a receipt for each copy. */
const CREATES_MAX = 500;
const BYTES_MAX = 256 * 1024;
const RECEIPT_BYTES = 150;

/** With `target`, a feed covers the source, so only the copies and their receipts are read. */
export type ScanScope = "first" | "both" | "target";

/** Siblings share their parent, so that a long list of children holds only their names. */
interface Place {
  readonly parent: { readonly subpath: string; readonly isNew?: NewParent | undefined } | null;
  readonly name: string;
}

export class Scan {
  readonly #parts: CopierParts;
  readonly #copier: Copier;
  readonly #scope: ScanScope;
  #creates: PathStep[] = [];
  #bytes = 0;
  /** The latest transaction, which is in flight while the scan reads on. */
  #sending = Promise.resolve();
  /** Whether an open ACL may be inherited against the user's wish, which a visit corrects. */
  #mayInherit = false;

  constructor(parts: CopierParts, copier: Copier, scope: ScanScope) {
    this.#parts = parts;
    this.#copier = copier;
    this.#scope = scope;
  }

  async run(): Promise<void> {
    const { reader, target, ending } = this.#parts;
    const isFirst = this.#scope === "first";
    this.#mayInherit = isFirst && reader.allowsOpen && (await target.isProtected());
    const root: Place = { parent: null, name: "" };
    const walk = walkSubtree([root], (place) => this.#visit(place), { order: "depthFirst" });
    while ((await walk.next()).done !== true) {
      ending.signal.throwIfAborted();
      // The copier's queue must not grow with the tree.
      await this.#copier.settled();
    }
    await this.#flush();
    await this.#sending;
    ending.signal.throwIfAborted();
  }

  async #visit({ parent, name }: Place): Promise<Place[]> {
    const { reader, counters } = this.#parts;
    const subpath = parent === null ? "" : `${parent.subpath}/${name}`;
    if (!reader.covers(subpath)) {
      counters.suspectParentOf(subpath);
      return [];
    }
    const done = Promise.withResolvers<undefined>();
    try {
      const found = await (this.#scope === "target"
        ? this.#checkCopy(subpath)
        : this.#compare(subpath, done.promise, parent?.isNew));
      if (found === null) return [];
      const self = { subpath, isNew: found.isNew };
      const names = await reader.childNames(subpath, found.pair);
      return names.map((child) => ({ parent: self, name: child }));
    } finally {
      done.resolve(undefined);
    }
  }

  /** Returns null if the scan has nothing to do below the path. */
  async #compare(
    subpath: string,
    done: Promise<void>,
    parent: NewParent | undefined,
  ): Promise<{ pair: SeenPair; isNew?: NewParent | undefined } | null> {
    const copier = this.#copier;
    const pair = await this.#parts.reader.read(subpath, done, parent);
    if (typeof pair === "string") {
      // A new parent may still wait for its transaction.
      if (parent) copier.add(subpath);
      else copier.visit(subpath);
      return null;
    }
    const { original, copy, receipt } = pair;
    const plan = copier.plan(subpath, pair);
    const { step, conflict } = plan;
    // What a later scan has read may be older than what a visit has noted.
    if (this.#scope === "first") copier.prepare(subpath, pair, plan);
    if (step?.type === "create" && receipt === null && this.#scope === "first") {
      await this.#create({ subpath, step, hasReceipt: false });
      const acl = lastingAcl(step.original.acl);
      if (this.#mayInherit && isSameAcl(acl, openAcl)) copier.add(subpath);
      return { pair, isNew: { acl: pair.inherits === true ? undefined : acl } };
    }
    const needsCopier = (original === null) !== (copy === null) || isMisfit(pair);
    if (needsCopier) copier.markRecursive(subpath);
    if (needsCopier || step !== undefined || conflict !== undefined) copier.visit(subpath);
    return needsCopier || original === null ? null : { pair };
  }

  async #checkCopy(subpath: string): Promise<{ pair: SeenPair; isNew?: undefined } | null> {
    const found = await this.#parts.reader.readCopy(subpath, { withData: false });
    if (typeof found === "string" || !isProven(found)) this.#copier.visit(subpath);
    return typeof found === "string" ? null : { pair: { ...found, original: null } };
  }

  async #create(create: PathStep & { readonly step: { readonly type: "create" } }): Promise<void> {
    const path = pathAt(this.#parts.target.root, create.subpath);
    const bytes = RECEIPT_BYTES + sizeOf({ type: "create", path, ...create.step.original });
    const isFull = this.#creates.length === CREATES_MAX || this.#bytes + bytes > BYTES_MAX;
    const sent = isFull ? this.#flush() : undefined;
    this.#creates.push(create);
    this.#bytes += bytes;
    await sent;
  }

  /** Sends at once, so that parents stay ahead of their children. Awaits the one before. */
  async #flush(): Promise<void> {
    const { ending } = this.#parts;
    const previous = this.#sending;
    this.#sending = this.#send(this.#creates).catch((error: unknown) => ending.abort(error));
    [this.#creates, this.#bytes] = [[], 0];
    await previous;
  }

  async #send(steps: readonly PathStep[]): Promise<void> {
    const { writer, status, target } = this.#parts;
    if (steps.length === 0) return;
    try {
      await writer.executeAll(steps);
    } catch (error) {
      // The copier finds out which of them is the cause. A leftover receipt is one.
      if (!isStepFailure(error) && !(error instanceof MirrorError)) throw error;
      for (const { subpath } of steps) this.#copier.add(subpath);
      return;
    }
    for (const { subpath } of steps)
      status.wrote("create", pathAt(target.root, subpath), undefined);
  }
}
