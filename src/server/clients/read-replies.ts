/** Writes the replies to one connection's reads, within the limits on output. */
import { ReplyLimitError, SearchLimitError } from "../../tree/index.ts";
import type { ReadContext, Watcher } from "../../tree/index.ts";
import { CHANGES_OP, ErrorCode, OpCode, WireError, type JuteReader } from "../../wire/index.ts";
import { readChangesRequest, writeChangesReply } from "../../wire/index.ts";
import type { Meter } from "../accounts/index.ts";
import type { ConnectionGate, OutputRefusal } from "./connection-gate.ts";
import type { FramedSocket } from "./framed-socket.ts";
import type { ReplyWriter } from "./reply-writer.ts";

interface Requester extends ReadContext, Watcher {
  readonly remoteAddress: string;
  readonly meter: Meter;
  readonly frames: FramedSocket;
  readonly replies: ReplyWriter;
  readonly frameBytesMax: number;
  readonly replyBytesMax: number;
  readonly isClickHouse: boolean;
  endReply(frame: number): number;
}

export class ReadReplies<Client extends Requester> {
  readonly #client: Client;
  readonly #gate: ConnectionGate<Client>;

  constructor(client: Client, gate: ConnectionGate<Client>) {
    this.#client = client;
    this.#gate = gate;
  }

  answer(xid: number, type: number, reader: JuteReader): void {
    const client = this.#client;
    const gate = this.#gate;
    const { replies } = client;
    const frame = replies.begin(xid, gate.lastZxid, ErrorCode.ok);
    const body = replies.out.length;
    const start = reader.offset;
    const err = this.#writeBody(type, reader);
    if (err !== ErrorCode.ok) replies.fail(body, err);
    const bytes = client.endReply(frame);
    if (err === ErrorCode.noAuth) gate.denied?.(client);
    if (gate.traffic.picksRead(bytes)) {
      reader.rewind(start);
      gate.traffic.countRead(client, type, reader, { bytes, err });
    }
    // The change feed and ClickHouse accept replies of any length.
    if (bytes <= client.frameBytesMax || type === CHANGES_OP || client.isClickHouse) return;
    reader.rewind(start);
    const path = type === OpCode.multiRead ? "" : (reader.readString() ?? "");
    gate.outputTooLong(client, { type, path, bytes });
  }

  /** Appends the body and returns the error code. After an error, nothing has been appended. */
  #writeBody(type: number, reader: JuteReader): number {
    const client = this.#client;
    const gate = this.#gate;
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
      const request = readChangesRequest(reader);
      writeChangesReply(frames.out, gate.feeds.changes.pull(client, request), request.wantsOwners);
      return ErrorCode.ok;
    } catch (error) {
      if (error instanceof WireError) return ErrorCode.marshallingError;
      if (!(error instanceof ReplyLimitError)) throw error;
      frames.out.rewind(start);
      // The short error must not keep the memory of the long reply until the client reads it.
      frames.out.shrink();
      const refusal = this.#refusalFor(error);
      gate.outputTooLong(client, refusal);
      return refusal === "backlog" ? ErrorCode.throttledOp : ErrorCode.badArguments;
    }
  }

  #refusalFor(error: ReplyLimitError): OutputRefusal {
    if (error instanceof SearchLimitError) return "search";
    const isTransient = this.#client.replyBytesMax < this.#gate.limits.buffers.replyBytesMax;
    return isTransient ? "backlog" : "reply";
  }
}
