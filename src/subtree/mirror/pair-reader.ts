/** Reads a relative path from the source and the target concurrently. */
import { hasCode } from "../../client/index.ts";
import { childrenOf, orNull } from "../../recipes/index.ts";
import type { Acl } from "../../wire/index.ts";
import { protectAcls, type AclChange } from "../protection.ts";
import { isHidden } from "../read-subtree.ts";
import { pathAt } from "../subtree-format.ts";
import type { MirrorOptions, Side, Sides } from "./mirror-options.ts";
import type { MirrorStatus } from "./mirror-status.ts";
import type { Pair, SeenNode } from "./plan-step.ts";
import { isReserved } from "./state-format.ts";
import type { StoredState } from "./stored-state.ts";

/** Why a node cannot be read. Such a node never counts as missing. */
type ReadFailure = string;

type SeenPair = Pair & { readonly original: SeenNode | null };

export class PairReader {
  readonly #sides: Sides;
  readonly #state: StoredState;
  readonly #options: MirrorOptions;
  readonly #status: MirrorStatus;
  /** Whether the user has asked for the ACLs to be applied even where they open protected nodes. */
  readonly allowsOpen: boolean;

  constructor(sides: Sides, state: StoredState, options: MirrorOptions, status: MirrorStatus) {
    this.#sides = sides;
    this.#state = state;
    this.#options = options;
    this.#status = status;
    this.allowsOpen = options.allowsOpen === true || options.acl !== null;
  }

  /** Whether the mirror deals with this relative path. */
  covers(subpath: string): boolean {
    const { source, target, filter } = this.#options;
    return (
      filter.has(subpath) && ![source, target].some(({ root }) => isReserved(pathAt(root, subpath)))
    );
  }

  async read(subpath: string): Promise<SeenPair | ReadFailure> {
    const [node, found] = await Promise.all([
      readNode(this.#sides.source, subpath, this.#options.acl),
      this.readCopy(subpath),
    ]);
    if (typeof node === "string") return `at the source, ${node}`;
    if (typeof found === "string") return found;
    if (node?.stat.ephemeralOwner !== 0n) return { original: null, ...found };
    const path = pathAt(this.#sides.target.root, subpath);
    // The mirror never writes to "/".
    const kept = await this.protect(
      path === "/" ? [] : [{ path, acl: node.acl, old: found.copy?.acl }],
    );
    return { original: { ...node, acl: kept.get(path) ?? node.acl }, ...found };
  }

  /** Returns the ACLs that replace the source's, by path at the target, and warns. */
  async protect(changes: readonly AclChange[]): Promise<Map<string, readonly Acl[]>> {
    const { client, root } = this.#sides.target;
    const { kept, exposed } = await protectAcls(client, root, this.allowsOpen ? [] : changes);
    for (const path of kept.keys()) this.#status.warn("protected", path);
    for (const path of exposed) this.#status.warn("exposed", path);
    return kept;
  }

  async readCopy(subpath: string): Promise<Omit<Pair, "original"> | ReadFailure> {
    const [copy, receipt] = await Promise.all([
      readNode(this.#sides.target, subpath, null),
      this.#state.readReceipt(subpath),
    ]);
    return typeof copy === "string" ? `at the target, ${copy}` : { copy, receipt };
  }

  /** Returns the covered paths of the children on either side. */
  async children(subpath: string, { original, copy }: SeenPair): Promise<string[]> {
    const list = async (
      { client, root }: Side,
      node: SeenNode | null,
    ): Promise<readonly string[]> => {
      if (node === null || node.stat.numChildren === 0) return [];
      // The next rescan reports a node that has just become unreadable.
      return (await orNull(childrenOf(client, pathAt(root, subpath), {}), "noAuth")) ?? [];
    };
    const { source, target } = this.#sides;
    const names = await Promise.all([list(source, original), list(target, copy)]);
    const subpaths = [...new Set(names.flat())].map((name) => `${subpath}/${name}`);
    return subpaths.filter((child) => this.covers(child));
  }
}

async function readNode(
  { client, root }: Side,
  subpath: string,
  fixedAcl: readonly Acl[] | null,
): Promise<SeenNode | ReadFailure | null> {
  const path = pathAt(root, subpath);
  try {
    if (fixedAcl !== null) return { ...(await client.getData(path)), acl: fixedAcl };
    for (;;) {
      const [node, { acl, stat }] = await Promise.all([client.getData(path), client.getAcl(path)]);
      if (acl.some(isHidden) && stat.ephemeralOwner === 0n) {
        return "the mirror needs the ADMIN permission to read its full ACL";
      }
      // The ACL must be the one that protected this data.
      if (stat.czxid === node.stat.czxid && stat.aversion === node.stat.aversion) {
        return { ...node, acl };
      }
    }
  } catch (error) {
    if (hasCode(error, "noNode")) return null;
    if (hasCode(error, "noAuth")) return "the mirror needs the READ permission";
    throw error;
  }
}
