/**
 * A create2 in a multi asks for the stat of the new node, but may be logged as a create
 * (`ensemble.multiCreate2`). The client's server then takes the stats of all new nodes, and leaves
 * out those that were not asked for.
 */
import { JuteReader, KeeperOpCode, OpCode, WireError, readMultiRequest } from "../../wire/index.ts";
import type { KeeperOp, MultiOp } from "../../wire/index.ts";
import { multiCreateType } from "../../tree/index.ts";

/** The start of a create2's header. Few multis have these bytes, so few are decoded. */
const CREATE2_HEADER = Buffer.from([0, 0, 0, OpCode.create2, 0]);
/** A faster pre-check: a search slows at each match of its first byte, and zeros are common. */
const CREATE2_HINT = CREATE2_HEADER.subarray(3);

/** Returns the positions of the creations that want no stat; null without any create2. */
export function findPlainCreates(multi: Buffer): ReadonlySet<number> | null {
  const ops = readIfCreate2(multi);
  if (ops.length === 0) return null;
  const plain = new Set<number>();
  for (const [index, op] of ops.entries()) {
    const isCreate = op.type === OpCode.create || op.type === OpCode.createTTL;
    const isPlain = isCreate && multiCreateType(op.type, op.request.flags, true) === OpCode.create;
    if (isPlain || op.type === KeeperOpCode.createIfNotExists) plain.add(index);
  }
  return plain;
}

/** Returns the request with a create for each create2, so that no leader logs one. */
export function withoutCreate2(multi: Buffer): Buffer {
  const offsets: number[] = [];
  const ops = readIfCreate2(multi, offsets);
  if (ops.length === 0) return multi;
  const copy = Buffer.from(multi);
  for (const [index, { type }] of ops.entries()) {
    if (type === OpCode.create2) copy.writeInt32BE(OpCode.create, offsets[index]);
  }
  return copy;
}

/** Returns the operations of a multi with a create2, and none of any other. */
function readIfCreate2(multi: Buffer, offsets?: number[]): (MultiOp | KeeperOp)[] {
  if (!multi.includes(CREATE2_HINT) || !multi.includes(CREATE2_HEADER)) return [];
  try {
    const ops = readMultiRequest(new JuteReader(multi), true, offsets);
    return ops.some(({ type }) => type === OpCode.create2) ? ops : [];
  } catch (error) {
    // The leader refuses such a request.
    if (error instanceof WireError) return [];
    throw error;
  }
}
