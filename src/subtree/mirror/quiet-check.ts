/**
 * Finds out whether a copy from a source without a change feed is a state that the source has had.
 * That holds if a comparison finds nothing to write, and no event has come meanwhile. Events alone
 * prove too little, because a changed ACL triggers none.
 */
import type { WatchEventType } from "../../client/index.ts";
import { pathAt } from "../subtree-format.ts";
import { inBatches } from "../subtree-table.ts";
import type { Copier, CopierParts } from "./copier.ts";
import type { Side } from "./mirror-options.ts";
import { statOf } from "./origin.ts";
import { Scan } from "./scan.ts";

/** How often a subtree that keeps changing is compared. */
const PASSES_MAX = 5;

export class QuietCheck {
  readonly #source: Side;
  readonly #parts: CopierParts;
  readonly #copier: Copier;
  readonly #startZxid: bigint;
  /** The events of the present pass: the paths with new data, and whether there were others. */
  #seen: { readonly written: Set<string>; hasOthers: boolean } | undefined;

  /** Create it before the first read of the subtree. */
  constructor(source: Side, parts: CopierParts, copier: Copier) {
    this.#source = source;
    this.#parts = parts;
    this.#copier = copier;
    this.#startZxid = source.client.lastZxidSeen;
  }

  /** Takes an event of the source. */
  note(subpath: string, type: WatchEventType): void {
    if (this.#seen === undefined || !this.#parts.reader.covers(subpath)) return;
    if (type === "nodeDataChanged") this.#seen.written.add(subpath);
    else this.#seen.hasOthers = true;
  }

  /**
   * Returns false if the source keeps changing, or the copy has problems.
   *
   * @param catchUp resolves when all changes before its call are dealt with.
   */
  async run(catchUp: () => Promise<void>): Promise<boolean> {
    const { status } = this.#parts;
    if (this.#source.client.lastZxidSeen === this.#startZxid) return true;
    const { counts } = status;
    const writeCount = (): number => counts.created + counts.changed + counts.deleted;
    for (let pass = 0; pass < PASSES_MAX; pass++) {
      if (status.problemPaths().length > 0) return false;
      const seen = (this.#seen = { written: new Set<string>(), hasOthers: false });
      await this.#copier.settled();
      const before = writeCount();
      await new Scan(this.#parts, this.#copier, "both").run();
      await catchUp();
      const written = [...seen.written];
      const areEphemeral = await this.#areEphemeral(written);
      // Further events may have come during that look.
      const isQuiet = areEphemeral && seen.written.size === written.length && !seen.hasOthers;
      if (isQuiet && writeCount() === before) return true;
    }
    return false;
  }

  /** The values of ephemeral znodes are not copied, so they may change. */
  async #areEphemeral(subpaths: Iterable<string>): Promise<boolean> {
    const { client, root } = this.#source;
    for await (const batch of inBatches(subpaths)) {
      const stats = await Promise.all(batch.map((one) => statOf(client, pathAt(root, one))));
      if (stats.some((stat) => (stat?.ephemeralOwner ?? 0n) === 0n)) return false;
    }
    return true;
  }
}
