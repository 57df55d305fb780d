/**
 * The reads that ClickHouse Keeper adds (ClickHouse 26, `KeeperStorage`), and the nodes in which it
 * describes its features. These nodes are not part of the replicated tree. Clients see them only
 * where the tree has no node, and only a listing of `/keeper` shows them.
 */
import {
  ErrorCode,
  KEEPER_READ_BYTES_MAX,
  KeeperOpCode,
  ListType,
  Perms,
} from "../../wire/index.ts";
import type { JuteReader, JuteWriter } from "../../wire/index.ts";
import { OPEN_ACL_INDEX } from "../access/acl-table.ts";
import { NodeKind } from "../nodes/node-kind.ts";
import { NodeTable } from "../nodes/node-table.ts";
import { ZNode, writeNodeStat } from "../nodes/znode.ts";
import { seenThrough, type ConfigView } from "./config-view.ts";
import type { ReplyBudget } from "./reply-budget.ts";

/** ClickHouse's features in the order of their bits, with the option that each needs, if any. */
const FEATURES = Object.values({
  FILTERED_LIST: true,
  MULTI_READ: true,
  CHECK_NOT_EXISTS: "hasWrites",
  CREATE_IF_NOT_EXISTS: "hasWrites",
  REMOVE_RECURSIVE: "hasWrites",
  MULTI_WATCHES: false,
  CHECK_STAT: "hasWrites",
  PERSISTENT_WATCHES: true,
  CREATE_WITH_STATS: true,
  TRY_REMOVE: "hasWrites",
  LIST_WITH_STAT_AND_DATA: true,
  GET_CHILDREN_RECURSIVE: true,
  CREATE_TTL: "hasTtlNodes",
  CREATE_CONTAINER: true,
  MAX_REQUEST_SIZE: true,
} as const);

const STAT_BYTES = 68;
const LENGTH_BYTES = 4;

/** Version for clients that do not know feature flags: filtered lists and multiRead. */
const API_VERSION = "2";

/** The capabilities that the `/keeper` nodes advertise. */
export interface KeeperOptions {
  /** `jute.maxbuffer`. It is advertised only if it exceeds the limit for reads. */
  readonly requestBytesMax?: number;
  /** Whether TTL nodes can be created. @default false */
  readonly hasTtlNodes?: boolean;
  /** Whether the leader does ClickHouse's writes. @default true */
  readonly hasWrites?: boolean;
}

/** Returns the nodes that describe the server's features, by path. */
export function keeperNodes(options: KeeperOptions): NodeTable {
  // ClickHouse applies one limit to all its requests.
  const requestBytesMax = Math.max(options.requestBytesMax ?? 0, KEEPER_READ_BYTES_MAX);
  const abilities = { hasWrites: true, hasTtlNodes: false, ...options };
  const flags = Buffer.alloc(Math.ceil(FEATURES.length / 8));
  for (const [feature, support] of FEATURES.entries()) {
    if (!(typeof support === "string" ? abilities[support] : support)) continue;
    const at = Math.floor(feature / 8);
    flags.writeUInt8(flags.readUInt8(at) | (0x80 >> (feature % 8)), at);
  }
  const table = new NodeTable();
  const folder = table.add("/keeper", table.add("/", null, null), Buffer.alloc(0));
  table.add("/keeper/api_version", folder, Buffer.from(API_VERSION));
  table.add("/keeper/feature_flags", folder, flags);
  table.add("/keeper/max_request_size", folder, Buffer.from(String(requestBytesMax)));
  for (const node of table.walk("/")) node.aclIndex = OPEN_ACL_INDEX;
  return table;
}

/** Appends what follows the names in the listing of a node. */
export type WriteEnding = (writer: JuteWriter, node: ZNode) => void;

/** The parts of the server that the reads use. */
export interface KeeperReading {
  readonly room: ReplyBudget;
  readonly view: ConfigView | undefined;
  nodeAt(path: string): ZNode | undefined;
  /** Called with the size of each successful listing. */
  listed(path: string, bytes: number): void;
  mayRead(node: ZNode, perms: number): boolean;
  /** Sets a watch on the children of an existing node; false if the client has too many. */
  watchChildren(path: string): boolean;
  /** Appends the names of all children, as for `getChildren`, and then the ending. */
  writeChildren(node: ZNode, writer: JuteWriter, writeEnding: WriteEnding): void;
}

/** Decodes the body of a read and appends its reply; returns the error code. */
export function serveKeeperRead(
  type: number,
  reader: JuteReader,
  writer: JuteWriter,
  reading: KeeperReading,
): number {
  if (type === KeeperOpCode.listRecursive) return listRecursive(reader, writer, reading);
  const path = reader.readString() ?? "";
  const watch = reader.readBool();
  const listType = reader.readByte();
  const isDetailed = type === KeeperOpCode.filteredListWithStatsAndData;
  const withStats = isDetailed && reader.readBool();
  const withData = isDetailed && reader.readBool();
  const node = reading.nodeAt(path);
  if (node === undefined) return ErrorCode.noNode;
  if (!reading.mayRead(node, Perms.read)) return ErrorCode.noAuth;
  const isRevealing = withStats || withData || listType !== ListType.all;
  if (!isRevealing) {
    if (watch && !reading.watchChildren(path)) return ErrorCode.quotaExceeded;
    reading.writeChildren(node, writer, isDetailed ? writeStatWithoutDetails : writeNodeStat);
    reading.listed(path, node.table.listings.bytesOf(node.row));
    return ErrorCode.ok;
  }
  const found = searchChildren(node, { listType, withData }, reading);
  // Details about the children are only for clients that may read all of them.
  if (found === null) return ErrorCode.noAuth;
  const bytes = found.bytes + (withStats ? found.rows.length * STAT_BYTES : 0);
  reading.room.need(bytes);
  if (watch && !reading.watchChildren(path)) return ErrorCode.quotaExceeded;
  reading.listed(path, bytes);
  const { table } = node;
  const skipBytes = table.memory.pathBytesOf(node.row) + 1;
  const shown = (row: number): ZNode => seenThrough(reading.view, new ZNode(table, row));
  writer.writeVector(found.rows, (row) => table.memory.writeName(row, skipBytes, writer));
  writeNodeStat(writer, node);
  if (!isDetailed) return ErrorCode.ok;
  writer.writeVector(withStats ? found.rows : [], (row) => writeNodeStat(writer, shown(row)));
  writer.writeVector(withData ? found.rows : [], (row) => shown(row).writeData(writer));
  return ErrorCode.ok;
}

/**
 * Returns the rows of the listed children, with the bytes of their names and wanted data; null if
 * the client may not read some child. Keeping an object or a name for each would take far longer.
 */
function searchChildren(
  node: ZNode,
  { listType, withData }: { readonly listType: number; readonly withData: boolean },
  reading: KeeperReading,
): { readonly rows: readonly number[]; readonly bytes: number } | null {
  reading.room.search(node.childCount);
  const { memory } = node.table;
  const skipBytes = memory.pathBytesOf(node.row) + 1;
  const isReadable = readabilityFor(reading);
  const rows: number[] = [];
  let bytes = 0;
  for (const child of node.eachChild()) {
    if (!isReadable(child)) return null;
    if (!isListed(child, listType)) continue;
    rows.push(child.row);
    bytes += LENGTH_BYTES + memory.pathBytesOf(child.row) - skipBytes;
    if (withData) bytes += LENGTH_BYTES + seenThrough(reading.view, child).dataLength;
  }
  return { rows, bytes };
}

/** Appends the paths below a node, level by level, up to the number that the client asks for. */
function listRecursive(reader: JuteReader, writer: JuteWriter, reading: KeeperReading): number {
  const root = reader.readString() ?? "";
  const pathsMax = reader.readInt() >>> 0;
  const start = reading.nodeAt(root);
  if (start === undefined) return ErrorCode.noNode;
  if (!reading.mayRead(start, Perms.read)) return ErrorCode.noAuth;
  const { table } = start;
  const isReadable = readabilityFor(reading);
  const rows = [start.row];
  let bytes = 0;
  for (const row of rows) {
    if (rows.length > pathsMax) break;
    for (const child of new ZNode(table, row).eachChild()) {
      if (rows.length > pathsMax) break;
      reading.room.search(1);
      if (!isReadable(child)) continue;
      bytes += LENGTH_BYTES + table.memory.pathBytesOf(child.row);
      rows.push(child.row);
    }
    reading.room.need(bytes);
  }
  reading.listed(root, bytes);
  writer.writeVector(rows.slice(1), (row) => table.memory.writeName(row, 0, writer));
  return ErrorCode.ok;
}

/** Returns a test of whether the client may read a node, which checks each ACL only once. */
function readabilityFor(reading: KeeperReading): (node: ZNode) => boolean {
  const verdicts = new Map<number, boolean>();
  return (child) => {
    let verdict = verdicts.get(child.aclIndex);
    if (verdict === undefined) {
      verdict = reading.mayRead(child, Perms.read);
      verdicts.set(child.aclIndex, verdict);
    }
    return verdict;
  };
}

/** Appends a node's stat, and the empty lists of its children's stats and data. */
function writeStatWithoutDetails(writer: JuteWriter, node: ZNode): void {
  writeNodeStat(writer, node);
  writer.writeInt(0);
  writer.writeInt(0);
}

function isListed(child: ZNode, listType: number): boolean {
  if (listType === ListType.all) return true;
  const isEphemeral = child.kind === NodeKind.ephemeral;
  return isEphemeral === (listType === ListType.ephemeral);
}
