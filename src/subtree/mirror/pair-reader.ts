/** Reads a relative path from the source and the target concurrently. */
import { hasCode } from "../../client/index.ts";
import { childrenOf, orNull } from "../../recipes/index.ts";
import { openAcl, parentPath, type Acl } from "../../wire/index.ts";
import { isHidden } from "../read-subtree.ts";
import { lastingAcl, type AclChange, type AclsByPath, type Target } from "../rules/index.ts";
import { pathAt } from "../subtree-format.ts";
import { kindOptions, leastVersion } from "./kinds.ts";
import type { MirrorOptions, Side, Sides } from "./mirror-options.ts";
import type { MirrorStatus } from "./mirror-status.ts";
import type { Pair, SeenNode } from "./plan-step.ts";
import { isReserved } from "./state-format.ts";
import type { StoredState } from "./stored-state.ts";

/** Only so many visits at a time may hold a value above `SMALL_BYTES`. */
const LARGE_VISITS_MAX = 16;
const SMALL_BYTES = 64 * 1024;
const TOO_LARGE = "its value is too large";
const STILL_READABLE = "The copy is still readable: it keeps its former data and ACL";

/** Why a node cannot be read. Such a node never counts as missing. */
type ReadFailure = string;

export type SeenPair = Pair & {
  readonly original: SeenNode | null;
  /** Whether the servers will give a new copy an ACL that the mirror could not read. */
  readonly inherits?: boolean;
};

/** A copy that is not written yet. So it has no children, and they have no receipts. */
export interface NewParent {
  /** Undefined if it inherits an ACL. */
  readonly acl: readonly Acl[] | undefined;
}

export class PairReader {
  readonly #target: Target;
  readonly #sides: Sides;
  readonly #state: StoredState | null;
  readonly #options: MirrorOptions;
  readonly #status: MirrorStatus;
  /** The ends of the latest visits that have large values. */
  readonly #largeVisits: Promise<void>[] = [];
  /** Whether the user has asked for the ACLs to be applied even where they open protected nodes. */
  readonly allowsOpen: boolean;
  /** A leaf that is not covered yet, because the counters need its room in a quota. */
  postponed: string | null = null;

  constructor(
    sides: { readonly source: Side; readonly target: Target },
    state: StoredState | null,
    options: MirrorOptions,
    status: MirrorStatus,
  ) {
    this.#sides = sides;
    this.#target = sides.target;
    this.#state = state;
    this.#options = options;
    this.#status = status;
    this.allowsOpen = options.allowsOpen === true || options.acl !== null;
  }

  /** Whether the mirror deals with this relative path. */
  covers(subpath: string): boolean {
    const { source, target, filter } = this.#options;
    if (subpath === this.postponed) return false;
    return (
      filter.has(subpath) && ![source, target].some(({ root }) => isReserved(pathAt(root, subpath)))
    );
  }

  /**
   * The size of a value is not known in advance. So a large one is dropped, and read again in turn.
   *
   * @param done resolves when the caller no longer holds the result. Null for a further read of a
   *   visit, which must not wait for its own turn to end.
   */
  async read(
    subpath: string,
    done: Promise<void> | null,
    parent?: NewParent,
  ): Promise<SeenPair | ReadFailure> {
    const { source } = this.#sides;
    const readBoth = (bytesMax: number) =>
      Promise.all([
        readNode(source, subpath, this.#options, bytesMax),
        parent ? { copy: null, receipt: null } : this.readCopy(subpath, { bytesMax }),
      ]);
    let [node, found] = await readBoth(SMALL_BYTES);
    if (node === TOO_LARGE || found === TOO_LARGE) {
      if (done && this.#largeVisits.push(done) > LARGE_VISITS_MAX) await this.#largeVisits.shift();
      [node, found] = await readBoth(Infinity);
    }
    if (typeof node === "string") {
      const hasCopy = typeof found !== "string" && found.copy !== null;
      return `at the source, ${node}${hasCopy ? `. ${STILL_READABLE}` : ""}`;
    }
    if (typeof found === "string") return `at the target, ${found}`;
    if (node?.stat.ephemeralOwner !== 0n) return { original: null, ...found };
    const path = pathAt(this.#sides.target.root, subpath);
    // The mirror never writes to "/".
    const old = found.copy ? lastingAcl(found.copy.acl) : undefined;
    const changes = path === "/" ? [] : [{ path, acl: node.acl, old }];
    const get = (at: string) => (at === parentPath(path) ? parent?.acl : undefined);
    const kept = await this.storedAcls(changes, parent && { get, set: () => undefined });
    const acl = kept.get(path);
    const version = this.#options.isExclusive ? leastVersion(node.stat, found.copy) : undefined;
    const original = { ...node, acl: acl ?? node.acl, version };
    return { original, ...found, inherits: acl === openAcl };
  }

  /** Returns the ACLs that replace the source's, by path at the target, and warns. */
  async storedAcls(
    changes: readonly AclChange[],
    decided?: AclsByPath,
  ): Promise<Map<string, readonly Acl[]>> {
    const { allowsOpen } = this;
    const stored = await this.#target.storedAcls(changes, { allowsOpen, decided });
    for (const path of stored.kept.keys()) this.#status.warn("protected", path);
    for (const path of stored.exposed) this.#status.warn("exposed", path);
    return new Map([...stored.imposed, ...stored.kept]);
  }

  async readCopy(
    subpath: string,
    { bytesMax = Infinity, withData = true } = {},
  ): Promise<Omit<Pair, "original"> | ReadFailure> {
    const { target } = this.#sides;
    const options = { ...this.#options, acl: null };
    const [copy, receipt] = await Promise.all([
      withData ? readNode(target, subpath, options, bytesMax) : readStat(target, subpath),
      this.#state?.readReceipt(subpath) ?? null,
    ]);
    return typeof copy === "string" ? copy : { copy, receipt };
  }

  /** Returns the covered paths of the children on either side. */
  async children(subpath: string, pair: SeenPair): Promise<Iterable<string>> {
    const names = await this.childNames(subpath, pair);
    return this.#unpack(subpath, Buffer.from(names.concat("").join("/")));
  }

  /** Returns the names of the children on either side, also of those that are not covered. */
  async childNames(
    subpath: string,
    { original, copy }: Record<"original" | "copy", Pick<SeenNode, "stat"> | null>,
  ): Promise<string[]> {
    const list = async (
      { client, root }: Side,
      node: Pick<SeenNode, "stat"> | null,
    ): Promise<readonly string[]> => {
      if (node === null || node.stat.numChildren === 0) return [];
      // The next rescan reports a node that has just become unreadable.
      return (await orNull(childrenOf(client, pathAt(root, subpath), {}), "noAuth")) ?? [];
    };
    const { source, target } = this.#sides;
    const [originals, copies] = await Promise.all([list(source, original), list(target, copy)]);
    const extra = new Set(copies);
    for (const name of originals) extra.delete(name);
    return originals.concat([...extra]);
  }

  /** Hundreds of listings may wait, so their names are kept off the heap. Each ends with "/". */
  *#unpack(parent: string, names: Buffer): Generator<string> {
    for (let at = 0, end: number; at < names.length; at = end + 1) {
      end = names.indexOf("/", at);
      const child = `${parent}/${names.toString("utf8", at, end)}`;
      if (this.covers(child)) yield child;
    }
  }
}

/** Leaves out the value and the kind. */
async function readStat(
  { client, root }: Side,
  subpath: string,
): Promise<SeenNode | ReadFailure | null> {
  try {
    return { ...(await client.getAcl(pathAt(root, subpath))), data: null, storedOwner: 0n };
  } catch (error) {
    return explainRead(error);
  }
}

/** Returns null for a missing node. */
function explainRead(error: unknown): ReadFailure | null {
  if (hasCode(error, "noNode")) return null;
  if (hasCode(error, "noAuth")) return "the mirror needs the READ permission";
  throw error;
}

async function readNode(
  { client, root }: Side,
  subpath: string,
  { acl: fixedAcl, isExclusive }: Pick<MirrorOptions, "acl" | "isExclusive">,
  bytesMax: number,
): Promise<SeenNode | ReadFailure | null> {
  const path = pathAt(root, subpath);
  const limit = (node: SeenNode) => (node.stat.dataLength > bytesMax ? TOO_LARGE : node);
  try {
    if (fixedAcl !== null) {
      return limit({ ...(await client.getData(path)), acl: fixedAcl, storedOwner: 0n });
    }
    const options = isExclusive === true ? kindOptions(subpath) : {};
    for (;;) {
      const [node, { acl, stat }] = await Promise.all([
        client.getData(path),
        client.getAcl(path, options),
      ]);
      if (acl.some(isHidden) && node.stat.ephemeralOwner === 0n) {
        return "the mirror needs the ADMIN permission to read its full ACL";
      }
      // The ACL must be the one that protected this data.
      if (stat.czxid === node.stat.czxid && stat.aversion === node.stat.aversion) {
        return limit({ ...node, acl, storedOwner: stat.ephemeralOwner });
      }
    }
  } catch (error) {
    return explainRead(error);
  }
}
