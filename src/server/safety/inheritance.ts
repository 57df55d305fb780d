/**
 * Finds the gaps of `ensemble.acl.inherit`: nodes that are open although they should inherit, and
 * voters that would not apply the rule as leaders. Each voter tells the leader a checksum of its
 * paths, and the leader tells all of them to its learners.
 */
import { crc32 } from "node:zlib";
import type { Clock, Steps } from "../../base/index.ts";
import type { LiveSettings } from "../../config/index.ts";
import { publicPerms, type DataTree } from "../../tree/index.ts";
import { Perms, isInSubtree, isZooKeeperPath } from "../../wire/index.ts";
import type { Peer } from "../../zab/index.ts";
import { PingValue, takePingValue, withPingValue } from "../sessions/ping-values.ts";
import type { StepRunner } from "../steps/index.ts";
import { CachedSearch } from "./cached-search.ts";

const FRESH_MS = 60_000;
const NAMED_MAX = 5;

/** The open nodes at and below the paths of the setting. */
export class OpenInheritingNodes {
  count = 0;
  /** The first few. */
  readonly paths: string[] = [];
  /** The paths of the setting that have no node. */
  readonly missing: Set<string>;
  readonly #roots: readonly string[];

  constructor(roots: readonly string[]) {
    this.#roots = roots;
    this.missing = new Set(roots);
  }

  /** Takes any node, with the permissions that everybody has on it. */
  note(path: string, perms: number): void {
    this.missing.delete(path);
    if (perms !== Perms.all || isZooKeeperPath(path)) return;
    if (!this.#roots.some((top) => isInSubtree(path, top))) return;
    if (this.count++ < NAMED_MAX) this.paths.push(path);
  }
}

interface Replica {
  readonly peer: Peer;
  readonly tree: DataTree;
}

interface Options {
  readonly sid: bigint;
  readonly live: LiveSettings;
  readonly clock: Clock;
  readonly steps: StepRunner;
}

export class Inheritance {
  readonly openHeirs: CachedSearch<OpenInheritingNodes>;
  readonly #replica: Replica;
  readonly #sid: bigint;
  readonly #live: LiveSettings;

  constructor(replica: Replica, { sid, live, clock, steps }: Options) {
    this.#replica = replica;
    this.#sid = sid;
    this.#live = live;
    this.openHeirs = new CachedSearch(
      new OpenInheritingNodes([]),
      () => steps.run(this.#walk()),
      clock,
      FRESH_MS,
    );
  }

  /** The other voters that are not known to have this server's paths; none if it has no paths. */
  get votersWithout(): bigint[] {
    const { peer } = this.#replica;
    const own = this.#checksum;
    const told = new Map(peer.advertised.inheritance);
    if (own === 0 || !peer.isServing) return [];
    return peer.membership.voters.filter((sid) => sid !== this.#sid && told.get(sid) !== own);
  }

  /** Returns a learner's list of active sessions with its checksum before it. */
  addTo(report: Buffer): Buffer {
    // Observers send none: a follower that relays it would appear to have the setting itself.
    const checksum = this.#replica.peer.role === "following" ? this.#checksum : 0;
    return withPingValue(PingValue.inheritance, checksum, report);
  }

  /** Notes the checksum in a learner's list, and returns the list without it. */
  takeFrom(sid: bigint, report: Buffer): Buffer {
    const { peer } = this.#replica;
    const [checksum, rest] = takePingValue(PingValue.inheritance, report);
    if (peer.role !== "leading") return rest;
    const all = new Map(peer.advertised.inheritance)
      .set(sid, checksum)
      .set(this.#sid, this.#checksum);
    const told = [...all].filter(([, value]) => value !== 0);
    peer.advertised.inheritance = told.length === 0 ? undefined : told;
    return rest;
  }

  /** 0 without paths. */
  get #checksum(): number {
    const paths = this.#live.inheritingPaths;
    return paths.length === 0 ? 0 : crc32(paths.join()) | 1;
  }

  *#walk(): Steps<OpenInheritingNodes> {
    const { tree } = this.#replica;
    const roots = this.#live.inheritingPaths;
    const found = new OpenInheritingNodes(roots);
    for (const top of roots) {
      if (tree.getNode(top) !== undefined) found.missing.delete(top);
      for (const node of tree.table.walk(top)) {
        const perms = publicPerms(tree.aclOf(node));
        if (perms === Perms.all) found.note(node.path || "/", perms);
        yield;
      }
    }
    return found;
  }
}
