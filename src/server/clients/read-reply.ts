/** The body of the reply to a read, within the limits on output. */
import { ReplyLimitError, type ReadContext, type Watcher } from "../../tree/index.ts";
import { CHANGES_OP, ErrorCode, OpCode, WireError, type JuteReader } from "../../wire/index.ts";
import { readChangesRequest, readSetWatches, writeChangesReply } from "../../wire/index.ts";
import type { Meter } from "../accounts/index.ts";
import type { Traffic } from "../traffic/index.ts";
import type { ConnectionGate } from "./connection-gate.ts";
import type { FramedSocket } from "./framed-socket.ts";

interface Reader extends ReadContext, Watcher {
  readonly frames: FramedSocket;
  readonly replyBytesMax: number;
}

/** Appends the body and returns the error code. After an error, nothing has been appended. */
export function writeReadReply<Client extends Reader>(
  gate: ConnectionGate<Client>,
  client: Client,
  type: number,
  reader: JuteReader,
): number {
  const { frames } = client;
  // Only a read that has waited behind a write gets this far on such a connection.
  if (frames.isOverfull) {
    gate.outputTooLong(client, "backlog");
    return ErrorCode.throttledOp;
  }
  const start = frames.out.length;
  try {
    if (type !== CHANGES_OP) return gate.reads.serve(type, reader, frames.out, client);
    if (gate.feeds === undefined) return ErrorCode.unimplemented;
    writeChangesReply(frames.out, gate.feeds.changes.pull(client, readChangesRequest(reader)));
    return ErrorCode.ok;
  } catch (error) {
    if (error instanceof WireError) return ErrorCode.marshallingError;
    if (!(error instanceof ReplyLimitError)) throw error;
    frames.out.rewind(start);
    // The short error must not keep the memory of the long reply until the client reads it.
    frames.out.shrink();
    frames.rest();
    const limit = client.replyBytesMax;
    const isForNow = limit < gate.limits.output.replyBytesMax;
    gate.outputTooLong(client, isForNow ? "backlog" : "reply");
    return isForNow ? ErrorCode.throttledOp : ErrorCode.badArguments;
  }
}

/** A read whose reply is written. Its body begins at `start` of `reader`. */
interface AnsweredRead {
  readonly type: number;
  readonly reader: JuteReader;
  readonly start: number;
  readonly bytes: number;
  readonly err: number;
}

/** Counts a read among the traffic, and reports a reply that is too long for most clients. */
export function noteRead<Client extends Parameters<Traffic["countRead"]>[0]>(
  gate: ConnectionGate<Client>,
  client: Client,
  { type, reader, start, bytes, err }: AnsweredRead,
  bytesMax: number,
): void {
  if (type === CHANGES_OP) return;
  if (gate.traffic.picksRead(bytes)) {
    reader.rewind(start);
    gate.traffic.countRead(client, type, reader, { bytes, err });
  }
  if (bytes <= bytesMax) return;
  reader.rewind(start);
  const path = type === OpCode.multiRead ? "" : (reader.readString() ?? "");
  gate.outputTooLong(client, { type, path, bytes });
}

/** Carries out setWatches or setWatches2. @throws WireError */
export function restoreWatches(
  { reads }: Pick<ConnectionGate<unknown>, "reads">,
  client: ReadContext & { readonly meter: Meter },
  type: number,
  reader: JuteReader,
): void {
  const watches = readSetWatches(reader, type === OpCode.setWatches2);
  client.meter.restoring(watches);
  reads.setWatches(watches, client);
}
