/**
 * Group membership. Each member registers an ephemeral node that identifies it. With
 * the layout "curator", a group is shared with Curator's `GroupMember`; with "kazoo", with kazoo's
 * `Party`; with "kazoo-shallow", with its `ShallowParty`.
 */
import { ZkError, checkArgument, checkOptions, is } from "../../client/index.ts";
import type { DataAndStat, EnsembleClient, NodeData, RequestOptions } from "../../client/index.ts";
import { joinPath } from "../../wire/index.ts";
import { BadNodes } from "../bad-nodes.ts";
import { followTree } from "../cache/follow-tree.ts";
import { checkClientAndPath, signalOf } from "../checks.ts";
import { withContent, type Content } from "../content.ts";
import { KeptNode } from "../kept-node.ts";
import { groupLayouts, type GroupLayoutName } from "./group-layouts.ts";

/** Options of a `Group`. */
export interface GroupOptions {
  /** The library to interoperate with. @default "curator" */
  readonly layout?: GroupLayoutName;
}

/** A member as others see it. */
export interface Member {
  readonly id: string;
  readonly data: Buffer;
}

/** A group. Its path holds the nodes of its members, and nothing else. */
export class Group {
  readonly path: string;
  readonly #client: EnsembleClient;
  readonly #layout: GroupLayoutName;
  readonly #bad: BadNodes;

  constructor(client: EnsembleClient, path: string, options: GroupOptions = {}) {
    checkClientAndPath("make a Group", client, path);
    checkOptions("make a Group", options, { layout: is.oneOf(Object.keys(groupLayouts)) });
    this.#bad = new BadNodes(client, "list the member");
    this.#client = client;
    this.path = path;
    this.#layout = options.layout ?? "curator";
  }

  /**
   * Joins the group until `remove` is called. When the session is lost, the member comes back in
   * the next one with its newest data. With the layout "curator", waits while another session has a
   * member with this id.
   *
   * @param id the name of one node; with the layout "kazoo", any text.
   * @param data With the layout "kazoo", the data is the id.
   * @throws the signal's reason; nothing is left behind then.
   */
  async register(id: string, data?: NodeData, options: RequestOptions = {}): Promise<KeptNode> {
    checkArgument("register a member", "id", id, this.#layout === "kazoo" ? is.text : is.name);
    checkArgument("register a member", "data", data, is.optional(is.data));
    if (this.#layout === "kazoo" && data !== undefined) {
      const reason = 'the "kazoo" layout does not support member data';
      throw ZkError.because("badArguments", "register in", { path: this.path, reason });
    }
    const { nameOf, writesId } = groupLayouts[this.#layout];
    const content = data ?? (writesId ? id : "");
    return KeptNode.create(this.#client, joinPath(this.path, nameOf(id)), content, options);
  }

  /**
   * Returns the present members, in the order of their ids. One that cannot be read is left out,
   * and goes to the client's `onError`.
   */
  async members(options: RequestOptions = {}): Promise<(Member & Content)[]> {
    const nodes = await this.#bad.readChildren(this.path, signalOf("list the members", options));
    return inOrder([...nodes].flatMap(([name, node]) => this.#membersOf(name, node)));
  }

  /**
   * Iterates over the lists of members: the present one, and again after each change.
   *
   * @throws ZkError `unimplemented` when the server is older than ZooKeeper 3.6.
   */
  watch(options: RequestOptions = {}): AsyncGenerator<(Member & Content)[], void, undefined> {
    return followTree(this.#client, this.path, options, (cache) => () => {
      const members = cache.getChildren(this.path).flatMap((name) => {
        const node = cache.get(joinPath(this.path, name));
        return node === null ? [] : this.#membersOf(name, node);
      });
      return inOrder(members);
    });
  }

  #membersOf(name: string, { data }: DataAndStat): (Member & Content)[] {
    const content = data ?? Buffer.alloc(0);
    const id = groupLayouts[this.#layout].idOf(name, content);
    return id === null ? [] : [withContent({ id, data: content })];
  }
}

function inOrder(members: (Member & Content)[]): (Member & Content)[] {
  return members.sort((one, other) => (one.id < other.id ? -1 : 1));
}
