/**
 * Counts reads and writes with their bytes by namespace, which is the first name of a path
 * (ZooKeeper 3.9 `read_per_namespace` and `write_per_namespace`). Counting allocates nothing.
 * Clients choose the names, so their number and length are limited.
 */
import { Summary } from "../base/index.ts";
import { OpCode, dataLengthOf, isCreateOp, type Operation, type TxnView } from "../wire/index.ts";
import { PathKey } from "./nodes/path-key.ts";

const NAMESPACES_MAX = 100;
const NAME_BYTES_MAX = 128;
/** Counts for all namespaces beyond the limits. */
const OTHER = "_other";
/** A power of two. Most slots stay empty, so a search seldom looks at a second one. */
const SLOT_COUNT = 512;
const STAT_BYTES = 68;

/** The sizes of the reads and writes in one namespace. */
export class Namespace {
  readonly name: string;
  /** The path of its top node. */
  readonly top: Buffer;
  readonly #prefix: DataView;
  readonly #prefixBytes: number;
  readonly reads = new Summary();
  readonly writes = new Summary();

  constructor(name: string) {
    this.name = name;
    this.top = Buffer.from(`/${name}`);
    this.#prefix = new DataView(Uint8Array.from(Buffer.from(`/${name}/`)).buffer);
    this.#prefixBytes = this.#prefix.byteLength;
  }

  /** Whether the path in the string field at `at` is sure to lie below the top node. */
  hasBelow(view: DataView, at: number): boolean {
    return view.getInt32(at) >= this.#prefixBytes && this.#isPrefixAt(view, at + 4);
  }

  hasKeyBelow(path: PathKey): boolean {
    return path.length >= this.#prefixBytes && this.#isPrefixAt(path.view, 0);
  }

  #isPrefixAt(view: DataView, at: number): boolean {
    const last = this.#prefixBytes - 4;
    if (last < 0) return false;
    const prefix = this.#prefix;
    for (let done = 0; done < last; done += 4) {
      if (view.getInt32(at + done, true) !== prefix.getInt32(done, true)) return false;
    }
    return view.getInt32(at + last, true) === prefix.getInt32(last, true);
  }
}

export class NamespaceLoad {
  readonly #slots = Array.from<Namespace | undefined>({ length: SLOT_COUNT });
  readonly #key = new PathKey();
  readonly #other = new Namespace(OTHER);
  #all: Namespace[] = [];
  /** The namespace of the last read or write, which is likely to be that of the next. */
  #recent = this.#other;

  constructor() {
    this.#add(this.#other);
  }

  get all(): readonly Namespace[] {
    return this.#all;
  }

  /** Counts a read of an existing node, with the bytes of its data or of its children's names. */
  read(path: PathKey, bytes: number): void {
    const namespace = this.#recent.hasKeyBelow(path) ? this.#recent : this.#find(path);
    if (namespace === undefined) return;
    namespace.reads.add(path.length + bytes + STAT_BYTES);
    this.#recent = namespace;
  }

  /** Counts the changes of nodes in a transaction that was applied. */
  applied(txn: TxnView): void {
    if (txn.firstError !== -1) return;
    for (let index = 0; index < txn.count; index++) {
      const op = txn.at(index);
      const { type } = op;
      if (type === OpCode.setData || type === OpCode.reconfig || isCreateOp(type)) {
        this.#change(op, dataLengthOf(op));
      } else if (type === OpCode.delete || type === OpCode.deleteContainer) {
        this.#change(op, 0);
      } else if (type === OpCode.closeSession) {
        for (const path of op.paths ?? []) this.#write(this.#key.setText(path), 0);
      }
    }
  }

  /** If no namespace can be added, drops those that are gone. */
  makeRoom(exists: (path: string) => boolean): void {
    if (this.#all.length <= NAMESPACES_MAX) return;
    const kept = this.#all.filter((one) => one === this.#other || exists(`/${one.name}`));
    this.#all = [];
    this.#recent = this.#other;
    this.#slots.fill(undefined);
    for (const one of kept) this.#add(one);
  }

  #change({ view, pathAt }: Operation, bytes: number): void {
    if (this.#recent.hasBelow(view, pathAt)) this.#recent.writes.add(view.getInt32(pathAt) + bytes);
    else this.#write(this.#key.setField(view, pathAt), bytes);
  }

  #write(path: PathKey, bytes: number): void {
    const namespace = this.#find(path);
    if (namespace === undefined) return;
    namespace.writes.add(path.length + bytes);
    this.#recent = namespace;
  }

  /** Returns undefined for the root, which is in no namespace. */
  #find(path: PathKey): Namespace | undefined {
    if (path.isRoot) return undefined;
    const found = this.#slots[this.#slotOf(path)];
    if (found !== undefined) return found;
    if (this.#all.length > NAMESPACES_MAX) return this.#other;
    const name = path.topName(NAME_BYTES_MAX);
    return name === null ? this.#other : this.#add(new Namespace(name));
  }

  #add(namespace: Namespace): Namespace {
    const { top } = namespace;
    this.#slots[this.#slotOf(new PathKey().setBytes(top, 0, top.length))] = namespace;
    this.#all.push(namespace);
    return namespace;
  }

  /** Returns the slot that has the path's namespace, or the empty one for it. */
  #slotOf(path: PathKey): number {
    for (let slot = path.topHash() & (SLOT_COUNT - 1); ; slot = (slot + 1) & (SLOT_COUNT - 1)) {
      const namespace = this.#slots[slot];
      if (namespace === undefined || path.isWithin(namespace.top)) return slot;
    }
  }
}
