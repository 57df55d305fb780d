/**
 * A simulated machine's disk, which maps paths to files and folders. Names are as volatile as
 * bytes: a file is created, renamed or removed durably only when its folder has been synced. A
 * crash keeps the first few of the changes that were not synced. Operations take effect at once
 * here; `file-operations.ts` determines how long they take.
 */
import { dirname } from "node:path";
import { randomInt, type Random } from "../../../src/base/index.ts";
import { SimFile } from "./sim-file.ts";

type NameChange =
  | { readonly kind: "link"; readonly path: string; readonly node: Node }
  | { readonly kind: "unlink"; readonly path: string }
  | { readonly kind: "rename"; readonly path: string; readonly to: string };

/** A file, or a folder. */
export type Node = SimFile | "folder";

/** Returns an error of the operating system, as Node throws it. */
export function systemError(code: string, syscall: string, path: string): NodeJS.ErrnoException {
  return Object.assign(new Error(`${code}: simulated, ${syscall} '${path}'`), {
    code,
    syscall,
    path,
  });
}

export class Disk {
  #live = new Map<string, Node>([["/", "folder"]]);
  #durable = new Map<string, Node>(this.#live);
  #pending: NameChange[] = [];
  /** Whether the power is failing, so that nothing under way becomes durable. */
  isLosingPower = false;
  /** How many times slower than usual the disk is. */
  slowness = 1;
  /** No fsync ends before this time. */
  stalledUntilMs = 0;
  /** The error code that the next operation fails with. */
  nextError: "EIO" | undefined;
  /** Names of `mkdtemp` never repeat: an unsynced rename would also move the later folder. */
  temporaryCount = 0;

  find(path: string): Node | undefined {
    return this.#live.get(path);
  }

  file(path: string, syscall: string): SimFile {
    const node = this.#live.get(path);
    if (node === undefined) throw systemError("ENOENT", syscall, path);
    if (node === "folder") throw systemError("EISDIR", syscall, path);
    return node;
  }

  create(path: string): SimFile {
    this.#needFolder(dirname(path), "open");
    const file = new SimFile();
    this.#change({ kind: "link", path, node: file });
    return file;
  }

  makeFolder(path: string): void {
    if (this.#live.has(path)) throw systemError("EEXIST", "mkdir", path);
    this.#needFolder(dirname(path), "mkdir");
    this.#change({ kind: "link", path, node: "folder" });
  }

  rename(path: string, to: string): void {
    if (this.find(path) === undefined) throw systemError("ENOENT", "rename", path);
    this.#needFolder(dirname(to), "rename");
    this.#change({ kind: "rename", path, to });
  }

  remove(path: string): void {
    this.file(path, "unlink");
    this.#change({ kind: "unlink", path });
  }

  removeFolder(path: string): void {
    if (this.namesIn(path).length > 0) throw systemError("ENOTEMPTY", "rmdir", path);
    this.#change({ kind: "unlink", path });
  }

  namesIn(path: string): string[] {
    this.#needFolder(path, "scandir");
    const prefix = path.endsWith("/") ? path : `${path}/`;
    const names: string[] = [];
    for (const other of this.#live.keys()) {
      if (!other.startsWith(prefix) || other === prefix) continue;
      const name = other.slice(prefix.length);
      if (!name.includes("/")) names.push(name);
    }
    return names.sort();
  }

  /** Makes the names of one folder durable. */
  syncFolder(path: string): void {
    const rest: NameChange[] = [];
    for (const change of this.#pending) {
      if (dirname(change.path) === path) apply(this.#durable, change);
      else rest.push(change);
    }
    this.#pending = rest;
  }

  /** Writes a file durably, to set the machine up. */
  install(path: string, content: string | Uint8Array): void {
    let folder = "";
    for (const part of dirname(path).split("/").slice(1)) {
      folder += `/${part}`;
      this.#live.set(folder, "folder");
      this.#durable.set(folder, "folder");
    }
    const file = new SimFile();
    file.writeDurably(Buffer.from(content), 0);
    this.#pending = this.#pending.filter((change) => change.path !== path);
    this.#live.set(path, file);
    this.#durable.set(path, file);
  }

  /** Yields the files whose paths begin with `prefix`, as programs see them. */
  *filesUnder(prefix: string): Generator<readonly [path: string, file: SimFile]> {
    for (const [path, node] of this.#live) {
      if (node !== "folder" && path.startsWith(prefix)) yield [path, node];
    }
  }

  /** Removes everything whose path begins with `prefix`, durably. */
  wipe(prefix: string): void {
    for (const map of [this.#live, this.#durable]) {
      for (const path of [...map.keys()]) if (path.startsWith(prefix)) map.delete(path);
    }
    this.#pending = this.#pending.filter(({ path }) => !path.startsWith(prefix));
  }

  /** Returns an independent disk, with the same changes still unsynced. */
  copy(): Disk {
    const files = new Map<Node, Node>([["folder", "folder"]]);
    const copyOf = (node: Node): Node =>
      files.get(node) ?? files.set(node, (node as SimFile).copy()).get(node)!;
    const copyAll = (names: Map<string, Node>) =>
      new Map([...names].map(([path, node]) => [path, copyOf(node)]));
    const copy = new Disk();
    copy.temporaryCount = this.temporaryCount;
    [copy.#live, copy.#durable] = [copyAll(this.#live), copyAll(this.#durable)];
    copy.#pending = this.#pending.map((one) =>
      one.kind === "link" ? { ...one, node: copyOf(one.node) } : one,
    );
    return copy;
  }

  /** Simulates a loss of power. */
  crash(random: Random): void {
    this.isLosingPower = false;
    const files = new Set([...this.#live.values(), ...this.#durable.values()]);
    const kept = randomInt(random, 0, this.#pending.length + 1);
    for (const change of this.#pending.slice(0, kept)) apply(this.#durable, change);
    this.#pending = [];
    this.#live = new Map(this.#durable);
    for (const node of files) if (node !== "folder") node.crash(random);
  }

  #change(change: NameChange): void {
    apply(this.#live, change);
    this.#pending.push(change);
  }

  #needFolder(path: string, syscall: string): void {
    const node = this.#live.get(path);
    if (node === undefined) throw systemError("ENOENT", syscall, path);
    if (node !== "folder") throw systemError("ENOTDIR", syscall, path);
  }
}

function apply(names: Map<string, Node>, change: NameChange): void {
  if (change.kind === "link") {
    names.set(change.path, change.node);
    return;
  }
  const node = names.get(change.path);
  names.delete(change.path);
  if (change.kind !== "rename" || node === undefined) return;
  names.set(change.to, node);
  for (const [path, inner] of node === "folder" ? [...names] : []) {
    if (!path.startsWith(`${change.path}/`)) continue;
    names.delete(path);
    names.set(change.to + path.slice(change.path.length), inner);
  }
}
