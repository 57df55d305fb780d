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
  baseName,
} from "../../wire/index.ts";
import type { JuteReader, JuteWriter } from "../../wire/index.ts";
import { OPEN_ACL_INDEX } from "../access/acl-table.ts";
import { stringBytes } from "../writes/txn-size.ts";
import { NodeKind } from "../nodes/node-kind.ts";
import { NodeTable } from "../nodes/node-table.ts";
import { writeNodeStat, type ZNode } from "../nodes/znode.ts";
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
  const children = searchChildren(node, reading);
  // Details about the children are only for clients that may read all of them.
  const isRevealing = withStats || withData || listType !== ListType.all;
  if (isRevealing && !children.every((child) => reading.mayRead(child, Perms.read))) {
    return ErrorCode.noAuth;
  }
  const listed = children.filter((child) => isListed(child, listType));
  const names = listed.map((child) => baseName(child.path));
  let bytes = withStats ? listed.length * STAT_BYTES : 0;
  for (const name of names) bytes += stringBytes(name);
  if (withData) for (const child of listed) bytes += LENGTH_BYTES + child.dataLength;
  reading.room.need(bytes);
  if (watch && !reading.watchChildren(path)) return ErrorCode.quotaExceeded;
  reading.listed(path, bytes);
  writer.writeInt(listed.length);
  for (const name of names) writer.writeString(name);
  writeNodeStat(writer, node);
  if (!isDetailed) return ErrorCode.ok;
  writer.writeInt(withStats ? listed.length : 0);
  if (withStats) for (const child of listed) writeNodeStat(writer, child);
  writer.writeInt(withData ? listed.length : 0);
  if (withData) for (const child of listed) child.writeData(writer);
  return ErrorCode.ok;
}

/** Appends the paths below a node, level by level, up to the number that the client asks for. */
function listRecursive(reader: JuteReader, writer: JuteWriter, reading: KeeperReading): number {
  const root = reader.readString() ?? "";
  const pathsMax = reader.readInt() >>> 0;
  const start = reading.nodeAt(root);
  if (start === undefined) return ErrorCode.noNode;
  if (!reading.mayRead(start, Perms.read)) return ErrorCode.noAuth;
  const found = [root];
  let bytes = 0;
  for (let at = 0; at < found.length && found.length <= pathsMax; at++) {
    const path = found[at]!;
    const node = reading.nodeAt(path);
    if (node === undefined) continue;
    for (const child of searchChildren(node, reading)) {
      if (found.length > pathsMax) break;
      if (!reading.mayRead(child, Perms.read)) continue;
      const childPath = child.path;
      bytes += stringBytes(childPath);
      reading.room.need(bytes);
      found.push(childPath);
    }
  }
  reading.listed(root, bytes);
  writer.writeInt(found.length - 1);
  for (let at = 1; at < found.length; at++) writer.writeString(found[at]!);
  return ErrorCode.ok;
}

function searchChildren(node: ZNode, reading: KeeperReading): ZNode[] {
  reading.room.search(node.childCount);
  const { view } = reading;
  return view ? node.children.map((child) => seenThrough(view, child)) : node.children;
}

function isListed(child: ZNode, listType: number): boolean {
  if (listType === ListType.all) return true;
  const isEphemeral = child.kind === NodeKind.ephemeral;
  return isEphemeral === (listType === ListType.ephemeral);
}
