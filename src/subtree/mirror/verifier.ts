/**
 * Knows where a copy differs from its source, without relying on the mirror. It compares all znodes
 * once, and then each one again at an event of either side. So the last check of a large subtree
 * reads only what has just changed. ACLs trigger no events, and are not compared.
 */
import { createHash } from "node:crypto";
import type { Clock } from "../../base/index.ts";
import type { Watcher } from "../../client/index.ts";
import { ReadBacklog, childrenOf, orNull, unlessAborted } from "../../recipes/index.ts";
import { CHILD_COUNTER_MAX, counterOf } from "../../wire/index.ts";
import { pathAt, subpathIn } from "../subtree-format.ts";
import { parentSubpath } from "../subtree-table.ts";
import { hasSameKind, isSpent, kindOptions, leastVersion, requireKinds } from "./kinds.ts";
import type { KindAndStat } from "./kinds.ts";
import { Interruption } from "./mirror-error.ts";
import type { Side, Sides } from "./mirror-options.ts";

export interface Difference {
  readonly subpath: string;
  readonly reason: string;
  /** How many writes the copy lacks; 0 for an ephemeral znode, which is not copied. */
  readonly writes: number;
  /** Set if only a TTL copy's mtime is behind: the zxid of the write that it may lack. */
  readonly renewalZxid?: bigint;
  /** When it was read. */
  readonly seenMs: number;
  readonly original: KindAndStat | null;
  readonly copy: KindAndStat | null;
}

interface Seen extends KindAndStat {
  readonly hash: string;
}

export class Verifier {
  readonly #sides: Sides;
  readonly #clock: Clock;
  readonly #ending = new AbortController();
  readonly #differences = new Map<string, Difference>();
  readonly #backlog = new ReadBacklog((subpath, isDeep) =>
    this.#visit(subpath, isDeep).catch((error: unknown) => {
      this.#ending.abort(error);
      return [];
    }),
  );

  private constructor(sides: Sides, clock: Clock) {
    this.#sides = sides;
    this.#clock = clock;
  }

  /** Resolves after the first comparison. The verifier ends with either connection. */
  static async open(sides: Sides, clock: Clock): Promise<Verifier> {
    const verifier = new Verifier(sides, clock);
    await Promise.all([verifier.#watch("source"), verifier.#watch("target")]);
    await requireKinds(sides);
    verifier.#backlog.add("", true);
    await verifier.check();
    return verifier;
  }

  /** Aborts with the reason when it may have missed an event. */
  get ended(): AbortSignal {
    return this.#ending.signal;
  }

  /** A position of the source that is no earlier than the last check. */
  get sourceZxid(): bigint {
    return this.#sides.source.client.lastZxidSeen;
  }

  /** A position of the target that the next check covers. */
  get targetZxid(): bigint {
    return this.#sides.target.client.lastZxidSeen;
  }

  /** Returns the differences, after all that either side has committed before the call. */
  async check(): Promise<Difference[]> {
    const { source, target } = this.#sides;
    // The events of earlier writes come before the response to a sync.
    await unlessAborted(this.ended, Promise.all([source.client.sync(), target.client.sync()]));
    await unlessAborted(this.ended, this.#backlog.settled());
    this.ended.throwIfAborted();
    // The source removes a spent znode too, unless it keeps a child, which is then a difference.
    const nowMs = this.#clock.wallMs();
    return [...this.#differences.values()].filter(
      ({ original, copy }) => original === null || copy !== null || !isSpent(original, nowMs),
    );
  }

  async #watch(name: keyof Sides): Promise<void> {
    const { client, root } = this.#sides[name];
    client.onState(() => this.#ending.abort(new Interruption(`The ${name} was disconnected`)));
    const watcher: Watcher = ({ type, path }) => {
      const subpath = subpathIn(root, path);
      if (subpath === null) return;
      this.#backlog.add(subpath, false);
      // Its counter has risen.
      if (type === "nodeCreated") this.#backlog.add(parentSubpath(subpath), false);
    };
    await client.addWatch(root, watcher, { recursive: true });
  }

  async #visit(subpath: string, isDeep: boolean): Promise<string[]> {
    if (this.ended.aborted) return [];
    const sides = [this.#sides.source, this.#sides.target];
    const [original = null, copy = null] = await Promise.all(
      sides.map((side) => readNode(side, subpath)),
    );
    const found = compare(original, copy);
    const seenMs = this.#clock.monotonicMs();
    if (found === null) this.#differences.delete(subpath);
    else this.#differences.set(subpath, { ...found, subpath, seenMs, original, copy });
    if (!isDeep || !(original?.stat.numChildren || copy?.stat.numChildren)) return [];
    const lists = sides.map(({ client, root }) => childrenOf(client, pathAt(root, subpath), {}));
    return Array.from(new Set((await Promise.all(lists)).flat()), (name) => `${subpath}/${name}`);
  }
}

/** Keeps no value, because hundreds of reads wait for the other side. */
async function readNode({ client, root }: Side, subpath: string): Promise<Seen | null> {
  const path = pathAt(root, subpath);
  const reads = Promise.all([client.getData(path), client.getAcl(path, kindOptions(subpath))]);
  const found = await orNull(reads, "noNode");
  if (found === null) return null;
  const [node, { stat: stored }] = found;
  const hash = createHash("sha256").update(node.data ?? "");
  return { stat: node.stat, storedOwner: stored.ephemeralOwner, hash: hash.digest("base64") };
}

function compare(
  original: Seen | null,
  copy: Seen | null,
): Pick<Difference, "reason" | "writes" | "renewalZxid"> | null {
  if (original?.stat.ephemeralOwner !== 0n) {
    if (copy !== null) return { reason: "only the target has it", writes: 1 };
    return original && { reason: "a session at the source still owns it", writes: 0 };
  }
  const wanted = counterOf(original.stat);
  const counters = wanted === CHILD_COUNTER_MAX ? 0 : wanted - (copy ? counterOf(copy.stat) : 0);
  const versions = original.stat.version - (copy?.stat.version ?? 0);
  const writes = Math.max(1, Math.max(0, counters) + Math.max(0, versions));
  if (copy?.stat.ephemeralOwner !== 0n) return { reason: "the target lacks it", writes };
  if (!hasSameKind(original, copy)) return { reason: "its type differs", writes };
  if (copy.hash !== original.hash) return { reason: "its data differs", writes };
  if (versions > 0) return { reason: "its version is behind", writes };
  if (counters > 0) return { reason: "its sequence counter is behind", writes };
  if (leastVersion(original.stat, copy) <= copy.stat.version) return null;
  return { reason: "its copy would expire first", writes, renewalZxid: original.stat.mzxid };
}
