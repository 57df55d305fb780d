/** The znodes at the target that hold a mirror's state. See `docs/operate/mirror.md`. */
import { createHash } from "node:crypto";
import { hasCode } from "../../client/index.ts";
import type { EnsembleClient, ReadOptions, TransactionOp } from "../../client/index.ts";
import { orNull } from "../../recipes/index.ts";
import { publicPerms } from "../../tree/index.ts";
import { Perms, openAcl, type Acl, type Stat } from "../../wire/index.ts";
import { hasNode } from "../read-subtree.ts";
import type { Target } from "../rules/index.ts";
import { MirrorError } from "./mirror-error.ts";
import type { Side } from "./mirror-options.ts";
import { STATES_PATH, decodeStored, encodeStored } from "./state-format.ts";
import type { Origin, Stored } from "./state-format.ts";

/** Receipts are sharded, so that no child list exceeds the reply size limit. */
const FOLDER_COUNT = 64;

const creatorOnly: readonly Acl[] = [{ perms: Perms.all, id: { scheme: "auth", id: "" } }];

/** A stored object and the stat of its node. */
export interface Found<Value> {
  readonly value: Value;
  readonly stat: Stat;
}

type Single = Exclude<keyof Stored, "receipt">;

/** Returns the name of the state of the mirror into `root`. */
function nameOf(root: string): string {
  return encodeURIComponent(root);
}

/** Returns the target that a child of `STATES_PATH` belongs to; null for any other node. */
export function targetOf(name: string): string | null {
  try {
    return name.startsWith(nameOf("/")) ? decodeURIComponent(name) : null;
  } catch {
    return null;
  }
}

/** Creates the parent of all states, unless it exists. */
export async function ensureStatesPath(target: Target): Promise<void> {
  if (await hasNode(target.client, STATES_PATH)) return;
  await createAll(target.client, [{ path: STATES_PATH, data: "" }], await aclsBelow(target, "/"));
}

/** Returns the ACLs to try for a new child: open only if everybody may create one there. */
async function aclsBelow(target: Target, parent: string): Promise<(readonly Acl[])[]> {
  const acl = await target.aclLike(parent);
  if ((publicPerms(acl) & Perms.create) !== 0) return [openAcl];
  return [[...acl, target.writer.entry], acl];
}

/** Creates nodes, unless they exist, with the first ACL that is valid for this client. */
async function createAll(
  client: EnsembleClient,
  nodes: readonly { readonly path: string; readonly data?: string }[],
  acls: readonly (readonly Acl[])[],
): Promise<void> {
  for (const acl of acls) {
    const ops = nodes.map((node) => ({ type: "create" as const, acl, ...node }));
    try {
      await orNull(client.multi(ops), "nodeExists");
      return;
    } catch (error) {
      if (!hasCode(error, "invalidAcl") || acl === acls.at(-1)) throw error;
    }
  }
}

export class StoredState {
  readonly client: EnsembleClient;
  /** The ACL of all nodes of this state. */
  readonly acl: readonly Acl[];
  readonly #path: string;

  private constructor(client: EnsembleClient, path: string, acl: readonly Acl[]) {
    this.client = client;
    this.#path = path;
    this.acl = acl;
  }

  /** @throws MirrorError `state` when there is no such mirror, or this client may not use it. */
  static async open({ client, root }: Side): Promise<StoredState> {
    const path = `${STATES_PATH}/${nameOf(root)}`;
    try {
      const [, { acl }] = await Promise.all([client.sync(), client.getAcl(path)]);
      return new StoredState(client, path, acl);
    } catch (error) {
      if (!hasCode(error, "noNode", "noAuth")) throw error;
      const reason = hasCode(error, "noNode")
        ? `'${path}' does not exist. Expected the target that 'ensemble mirror start' was given`
        : `no permission for '${path}'. Expected the mirror's identity in --target-auth-file`;
      throw new MirrorError("state", `Cannot find the mirror into '${root}': ${reason}`);
    }
  }

  static exists({ client, root }: Side): Promise<boolean> {
    return hasNode(client, `${STATES_PATH}/${nameOf(root)}`);
  }

  /** Opens the state, and creates it if needed. A client with an identity keeps others out. */
  static async ensure(target: Target, origin: Origin): Promise<StoredState> {
    const path = `${STATES_PATH}/${nameOf(target.root)}`;
    const progress = { process: "", caughtUpMs: null, problemCount: 0, problems: [] };
    const folders = Array.from({ length: FOLDER_COUNT }, (_, index) => `/receipts/${index}`);
    const nodes = [
      ...["", "/lock", "/receipts", ...folders].map((subpath) => ({ path: path + subpath })),
      { path: `${path}/switch`, data: encodeStored({ isStopped: false }) },
      { path: `${path}/origin`, data: encodeStored(origin) },
      { path: `${path}/progress`, data: encodeStored(progress) },
    ];
    const fallbacks = await aclsBelow(target, STATES_PATH);
    await createAll(target.client, nodes, [creatorOnly, ...fallbacks]);
    return StoredState.open(target);
  }

  pathOf(name: Single | "lock"): string {
    return `${this.#path}/${name}`;
  }

  receiptPath(subpath: string): string {
    const hash = createHash("sha256").update(subpath).digest();
    const folder = hash.readUInt8(0) % FOLDER_COUNT;
    return `${this.#path}/receipts/${folder}/${hash.toString("base64url", 1, 19)}`;
  }

  async read<Name extends Single>(name: Name, options?: ReadOptions): Promise<Found<Stored[Name]>> {
    const path = this.pathOf(name);
    const { data, stat } = await this.client.getData(path, options);
    return { value: decodeStored(name, path, data), stat };
  }

  async readReceipt(subpath: string): Promise<Found<Stored["receipt"]> | null> {
    const path = this.receiptPath(subpath);
    const found = await orNull(this.client.getData(path), "noNode");
    return found && { value: decodeStored("receipt", path, found.data), stat: found.stat };
  }

  /** Returns the operation that stores a value. */
  toWrite<Name extends Single>(name: Name, value: Stored[Name]): TransactionOp {
    return { type: "setData", path: this.pathOf(name), data: encodeStored(value) };
  }

  /** Stops or resumes all processes of this mirror. */
  async setStopped(isStopped: boolean): Promise<void> {
    const { value } = await this.read("switch");
    if (value.isStopped === isStopped) return;
    await this.client.multi([this.toWrite("switch", { isStopped })]);
  }
}
