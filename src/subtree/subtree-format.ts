/**
 * A subtree as text, with one JSON object per line. The first line describes the file. Each other
 * line is a node. Nodes are in order of path, so parents come before their children, and two
 * exports of the same nodes differ only in their first line. Users may add lines, and leave `acl`,
 * `kind` and `counter` out of them.
 */
import { isUtf8 } from "node:buffer";
import * as v from "valibot";
import { escapeJson, findJsonExcess, countOf, formatCount } from "../base/index.ts";
import { formatHex, formatPerms, parsePerms, pathProblem, type Acl } from "../wire/index.ts";
import { TIME, ZXID } from "./json-fields.ts";
import { SubtreeError } from "./subtree-error.ts";
import { SubtreeTable, parentSubpath, type NodeList, type SubtreeNode } from "./subtree-table.ts";

const TYPE = "ensemble-subtree";
const FORMAT = 1;

/** Longest time to live that servers accept, in ms. */
const TTL_MS_MAX = 2 ** 40 - 1;
const COUNTER_MAX = 2 ** 31 - 1;

const NODES_MAX = 16_000_000;
const QUOTE_LENGTH_MAX = 200;
const BLOCK_CHARACTERS = 256 * 1024;

const NODE_FIELDS = ["path", "data", "base64", "acl", "kind", "ttlMs", "counter"];

// The message of each schema is the end of "expected …".
const integer = (min: number, max: number) =>
  v.message(
    v.pipe(v.number(), v.integer(), v.minValue(min), v.maxValue(max)),
    `an integer from ${min} to ${max}`,
  );
const NODE_COUNT = integer(1, Number.MAX_SAFE_INTEGER);
const COUNTER = integer(0, COUNTER_MAX);
const TTL = integer(1, TTL_MS_MAX);
const KNOWN_FORMAT = v.literal(FORMAT, `${FORMAT}`);
const PATH_TEXT = v.string("a znode path");
const PATH = v.pipe(
  PATH_TEXT,
  v.check((path) => pathProblem(path) === undefined, "a znode path"),
);
const CHROOT = v.message(
  v.optional(v.union([v.literal(""), v.pipe(PATH, v.notValue("/"))])),
  "a znode path other than '/', or an empty string",
);
const KIND = v.picklist(["persistent", "container", "ttl"], "'persistent', 'container' or 'ttl'");
const ENTRIES = v.message(
  v.optional(v.pipe(v.array(v.unknown()), v.nonEmpty())),
  "a list of strings like 'world:anyone:cdrwa'",
);

export interface SubtreeHeader {
  /** The root. Like all paths of the file, it is relative to `chroot`. */
  readonly path: string;
  /** The chroot through which it was read, or "" for none. Older files do not say. */
  readonly chroot?: string | undefined;
  /** The zxid at which the subtree was read. */
  readonly zxid: bigint;
  /** Time of that zxid; for a live ensemble, the time of the export. */
  readonly timeMs: number;
  /** The servers or the archive. */
  readonly source: string;
  /** Whether all znodes are from the same point in time. */
  readonly isConsistent: boolean;
  /** Whether the kinds of the nodes are known; if not, any may look `persistent`. */
  readonly hasKinds: boolean;
  /** Whether it lacks znodes on purpose, as the export of a deletion does. @default false */
  readonly isPartial?: true;
  /** Number of ephemeral nodes, which the file leaves out. */
  readonly ephemeralCount: number;
}

export interface Subtree extends SubtreeHeader {
  readonly nodes: NodeList;
}

/** Returns the path of a node in a subtree at `root`. */
export function pathAt(root: string, subpath: string): string {
  if (subpath === "") return root;
  return root === "/" ? subpath : `${root}${subpath}`;
}

/** Returns the path that the servers have for a subtree's root; null if its file does not say. */
export function absolutePathOf({ path, chroot }: SubtreeHeader): string | null {
  return chroot === undefined ? null : pathAt(chroot || "/", path === "/" ? "" : path);
}

/** Returns the relative path of `path` in the subtree at `root`; null if it is outside. */
export function subpathIn(root: string, path: string): string | null {
  if (path === root) return "";
  if (root === "/") return path;
  return path.startsWith(`${root}/`) ? path.slice(root.length) : null;
}

/** Yields the lines of a file, without line ends. */
export function* formatSubtree(subtree: Subtree): Generator<string> {
  const { path, zxid, timeMs, source, isConsistent, hasKinds, ephemeralCount, nodes } = subtree;
  const last = nodes.rows.at(-1);
  const header = JSON.stringify({
    type: TYPE,
    format: FORMAT,
    path,
    chroot: subtree.chroot,
    nodes: nodes.length,
    zxid: formatHex(zxid),
    time: new Date(timeMs).toISOString(),
    source,
    consistent: isConsistent,
    kinds: hasKinds,
    partial: subtree.isPartial,
    ephemeralsLeftOut: ephemeralCount,
    last: pathAt(path, last === undefined ? "" : nodes.table.subpathAt(last)),
  });
  yield escapeJson(header);
  for (const node of nodes) yield escapeJson(formatNode(path, node));
}

/** Adds the line ends, and joins whole lines into blocks. */
export function* blocksOf(lines: Iterable<string>): Generator<string> {
  let block = "";
  for (const line of lines) {
    block += `${line}\n`;
    if (block.length < BLOCK_CHARACTERS) continue;
    yield block;
    block = "";
  }
  if (block !== "") yield block;
}

function formatNode(
  root: string,
  { subpath, data, acl, kind, ttlMs, counter }: SubtreeNode,
): string {
  const content =
    data === null || isUtf8(data)
      ? { data: data === null ? null : data.toString("utf8") }
      : { base64: data.toString("base64") };
  return JSON.stringify({
    path: pathAt(root, subpath),
    ...content,
    acl: acl.map(formatEntry),
    kind,
    ...(ttlMs === null ? {} : { ttlMs }),
    counter,
  });
}

/** Reads a file line by line, and checks that it is whole. */
export class SubtreeParser {
  readonly #file: string;
  readonly #table = new SubtreeTable();
  #header: SubtreeHeader | null = null;
  #expected = 0;
  /** Path of the last exported node, if the first line names it, until its line is read. */
  #last: string | undefined;
  /** Whether a line leaves out a field that an export writes. */
  #hasShortLines = false;
  #line = 0;

  /** @param file its name, for messages. */
  constructor(file: string) {
    this.#file = file;
  }

  /** Takes the next line. @throws SubtreeError `file` */
  push(line: string): void {
    this.#line += 1;
    if (line.trim() === "") return;
    const fields = this.#parseObject(line);
    if (this.#header === null) this.#header = this.#readHeader(fields);
    else this.#table.add(this.#readNode(fields, this.#header.path));
    if (Math.max(this.#expected, this.#table.size) > NODES_MAX) {
      throw this.#invalid(`expected at most ${formatCount(NODES_MAX)} nodes: export smaller parts`);
    }
  }

  /** Returns the subtree. @throws SubtreeError `file` when a part is missing. */
  end(): Subtree {
    const header = this.#header;
    if (header === null)
      throw this.#truncated("it is empty: expected a subtree from 'ensemble export'");
    const count = this.#table.size;
    if (count < this.#expected) {
      const found = `it has ${countOf(count, "znode")}, but its first line says ${this.#expected}`;
      const advice = "If you have removed lines, correct 'nodes' there";
      throw this.#truncated(`${found}: the file may be truncated. ${advice}`);
    }
    // Added lines could make up for those that were cut off.
    const hasAdditions = count > this.#expected || this.#hasShortLines;
    if (hasAdditions && this.#last !== undefined) {
      const found = `it lacks '${this.#last}', the last node of the export`;
      const advice = "If you have removed that node, remove 'last' from the first line";
      throw this.#truncated(`${found}: the file may be truncated. ${advice}`);
    }
    return { ...header, nodes: this.#table.listAll() };
  }

  #truncated(problem: string): SubtreeError {
    return new SubtreeError("file", `Cannot read '${this.#file}': ${problem}`);
  }

  #parseObject(line: string): Record<string, unknown> {
    const excess = findJsonExcess(line);
    if (excess !== null) throw this.#invalid(`expected ${excess}`);
    let value: unknown;
    try {
      value = JSON.parse(line);
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
    }
    if (typeof value === "object" && value !== null) return value as Record<string, unknown>;
    throw this.#invalid("expected a JSON object on this line");
  }

  #readHeader(fields: Record<string, unknown>): SubtreeHeader {
    if (fields["type"] !== TYPE) throw this.#invalid("expected a subtree from 'ensemble export'");
    const read = <Value>(field: string, schema: v.GenericSchema<unknown, Value>): Value =>
      this.#read(field, fields[field], schema);
    read("format", KNOWN_FORMAT);
    const path = read("path", PATH);
    this.#expected = read("nodes", NODE_COUNT);
    this.#last = read("last", v.optional(PATH_TEXT));
    return {
      path,
      chroot: read("chroot", CHROOT),
      zxid: read("zxid", ZXID),
      timeMs: read("time", TIME),
      source: String(fields["source"]),
      isConsistent: fields["consistent"] !== false,
      hasKinds: fields["kinds"] === true,
      ...(fields["partial"] === true && { isPartial: true }),
      ephemeralCount: read("ephemeralsLeftOut", COUNTER),
    };
  }

  #readNode(fields: Record<string, unknown>, root: string): SubtreeNode {
    const { kind: givenKind = "persistent", ttlMs, counter = 0 } = fields;
    if (["acl", "kind", "counter"].some((field) => !(field in fields))) this.#checkShort(fields);
    const subpath = this.#readSubpath(fields["path"], root);
    const acl = this.#read("acl", fields["acl"], ENTRIES);
    const kind = this.#read("kind", givenKind, KIND);
    const hasTtl = kind === "ttl";
    if (hasTtl !== (ttlMs !== undefined) || ttlMs === 0) {
      throw this.#invalidField("ttlMs", ttlMs, "at least 1 ms, and only for znodes of kind 'ttl'");
    }
    return {
      subpath,
      data: this.#readData(fields),
      acl: acl?.map((entry) => this.#readEntry(entry)) ?? [],
      kind,
      ttlMs: hasTtl ? this.#read("ttlMs", ttlMs, TTL) : null,
      counter: this.#read("counter", counter, COUNTER),
    };
  }

  /** A default must not take the place of a field that is misspelt. */
  #checkShort(fields: Record<string, unknown>): void {
    this.#hasShortLines = true;
    const unknown = Object.keys(fields).find((field) => !NODE_FIELDS.includes(field));
    if (unknown === undefined) return;
    throw this.#invalid(`'${unknown}' is unknown: expected ${NODE_FIELDS.join(", ")}`);
  }

  #readSubpath(path: unknown, root: string): string {
    const isPath = typeof path === "string" && pathProblem(path) === undefined;
    const subpath = isPath ? subpathIn(root, path) : null;
    if (subpath === null) throw this.#invalidField("path", path, `a path below '${root}'`);
    if (this.#table.find(subpath)) throw this.#invalid(`'${String(path)}' appears twice`);
    if (subpath !== "" && !this.#table.find(parentSubpath(subpath))) {
      throw this.#invalid(`'${String(path)}' comes before its parent: expected the parent first`);
    }
    if (path === this.#last) this.#last = undefined;
    return subpath;
  }

  #readData({ data, base64 }: Record<string, unknown>): Buffer | null {
    if (typeof base64 === "string" && data === undefined) {
      const bytes = Buffer.from(base64, "base64");
      if (bytes.toString("base64") === base64) return bytes;
      throw this.#invalidField("base64", base64.slice(0, 40), "padded base64");
    }
    if (data === null && base64 === undefined) return null;
    if (typeof data === "string" && base64 === undefined) return Buffer.from(data, "utf8");
    throw this.#invalid("expected 'data' as text or null, or 'base64'");
  }

  #readEntry(entry: unknown): Acl {
    const acl = typeof entry === "string" ? parseEntry(entry) : null;
    if (acl !== null) return acl;
    throw this.#invalidField("acl", entry, "'scheme:id:perms' with perms out of 'cdrwa'");
  }

  #read<Value>(field: string, value: unknown, schema: v.GenericSchema<unknown, Value>): Value {
    const result = v.safeParse(schema, value);
    if (result.success) return result.output;
    throw this.#invalidField(field, value, result.issues[0].message);
  }

  #invalidField(field: string, value: unknown, expected: string): SubtreeError {
    const found = value === undefined ? "missing" : JSON.stringify(value);
    const quote = found.length > QUOTE_LENGTH_MAX ? `${found.slice(0, QUOTE_LENGTH_MAX)}…` : found;
    return this.#invalid(`'${field}' is ${quote}: expected ${expected}`);
  }

  #invalid(problem: string): SubtreeError {
    return new SubtreeError("file", `Cannot read '${this.#file}', line ${this.#line}: ${problem}`);
  }
}

/** Formats an entry of an access control list as zkCli's `setAcl` takes it. */
export function formatEntry({ perms, id }: Acl): string {
  return `${id.scheme}:${id.id}:${formatPerms(perms)}`;
}

function parseEntry(text: string): Acl | null {
  const parts = /^([^:]+):(.*):([cdrwa]*)$/su.exec(text);
  if (parts === null) return null;
  const [, scheme = "", id = "", given = ""] = parts;
  return { perms: parsePerms(given), id: { scheme, id } };
}

/** Whether two subtrees have a path in common. */
export function overlap(left: string, right: string): boolean {
  return subpathIn(left, right) !== null || subpathIn(right, left) !== null;
}
