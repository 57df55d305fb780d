/** How to recognise ClickHouse's client, and what it can be sent. */
import { intAt } from "./big-endian.ts";
import { ErrorCode } from "./protocol.ts";

/**
 * The longest read of ClickHouse, unless `jute.maxbuffer` is higher. It batches without a limit,
 * and a read is answered in one turn, which must stay well below the election timeout.
 */
export const KEEPER_READ_BYTES_MAX = 16 * 1024 * 1024;

/** The first request of each session reads one of these. Releases before 22.8 read neither. */
const PROBES = ["/keeper/feature_flags", "/keeper/api_version"];
/** Leaves room for a release that reads something else first. */
export const PROBE_XID_MAX = 4;
/** The xid, the type and the length of the path. */
const PATH_AT = 12;

/** Whether the frame `[offset, end)` of a getData asks for Keeper's features. */
export function isKeeperProbe(buffer: Buffer, offset: number, end: number): boolean {
  const path = buffer.toString("latin1", offset + PATH_AT, end - 1);
  // Some releases put their chroot in front.
  const isFirst = intAt(buffer, offset) === 1;
  return PROBES.some((probe) => (isFirst ? path.endsWith(probe) : path === probe));
}

/** The codes that ClickHouse has a name for. Any other can crash its server. */
const KNOWN_CODES: ReadonlySet<number> = new Set([
  ErrorCode.ok,
  ErrorCode.systemError,
  ErrorCode.runtimeInconsistency,
  ErrorCode.dataInconsistency,
  ErrorCode.connectionLoss,
  ErrorCode.marshallingError,
  ErrorCode.unimplemented,
  ErrorCode.operationTimeout,
  ErrorCode.badArguments,
  ErrorCode.apiError,
  ErrorCode.noNode,
  ErrorCode.noAuth,
  ErrorCode.badVersion,
  ErrorCode.noChildrenForEphemerals,
  ErrorCode.nodeExists,
  ErrorCode.notEmpty,
  ErrorCode.sessionExpired,
  ErrorCode.invalidCallback,
  ErrorCode.invalidAcl,
  ErrorCode.authFailed,
  ErrorCode.sessionMoved,
  ErrorCode.notReadOnly,
  // Only releases that know this one send a request that can get it.
  ErrorCode.noWatcher,
]);

/** Returns the closest code that ClickHouse knows. */
export function toClickHouseCode(err: number): number {
  if (KNOWN_CODES.has(err)) return err;
  // ClickHouse takes this one as a definite failure, and keeps its session.
  return err === ErrorCode.sessionClosedRequireSaslAuth ? ErrorCode.noAuth : ErrorCode.systemError;
}
