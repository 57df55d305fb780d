/** A session on which several tasks make requests, as the threads of a real client do. */
import type { RawConnection, ReplySink } from "../raw-connection.ts";
import { MULTI_HEADER_BYTES, REPLY_HEADER_BYTES, XID_OFFSET } from "../raw-frames.ts";
import { replyErrorCode, replyXid } from "../raw-frames.ts";

interface Waiting {
  readonly xid: number;
  readonly allowedCode: number;
  /** The body is valid only during the call. */
  readonly take: (body: Buffer | null) => void;
  readonly reject: (error: Error) => void;
}

export class Asker implements ReplySink {
  readonly connection: RawConnection;
  readonly #waiting: Waiting[] = [];
  #unsent: Buffer[] = [];
  #xid = 0;

  constructor(connection: RawConnection) {
    this.connection = connection;
    connection.setSink(this);
  }

  /** Resolves with the reply's body; with null if it has `allowedCode`. Rejects for other errors. */
  attempt(frame: Buffer, allowedCode: number): Promise<Buffer | null> {
    return new Promise((resolve, reject) => {
      this.#add(frame, allowedCode, (body) => resolve(body && Buffer.from(body)), reject);
    });
  }

  /** Resolves with the length of the body. Copies of long ones would cost as much as the servers. */
  askLength(frame: Buffer): Promise<number> {
    return new Promise((resolve, reject) => {
      this.#add(frame, 0, (body) => resolve(body?.length ?? 0), reject);
    });
  }

  async ask(frame: Buffer): Promise<Buffer> {
    return (await this.attempt(frame, 0)) ?? Buffer.alloc(0);
  }

  /** Sends a multi or a multiRead. @throws Error if its first part is an error. */
  async commit(frame: Buffer): Promise<Buffer> {
    const body = await this.ask(frame);
    if (body.readInt32BE(0) !== -1) return body;
    throw new Error(`A multi has failed: ${body.toString("hex", 0, 8 * MULTI_HEADER_BYTES)}`);
  }

  onReply(chunk: Buffer, start: number, end: number): void {
    const [first, code] = [this.#waiting.shift(), replyErrorCode(chunk, start)];
    if (first?.xid !== replyXid(chunk, start)) throw new Error("Replies are out of order");
    if (code === 0) first.take(chunk.subarray(start + REPLY_HEADER_BYTES, end));
    else if (code === first.allowedCode) first.take(null);
    else first.reject(new Error(`A request has failed with ${code}`));
  }

  onChunkEnd(): void {
    // Nothing waits for the end of a read.
  }

  onClosed(error: Error): void {
    for (const { reject } of this.#waiting.splice(0)) reject(error);
  }

  #add(frame: Buffer, allowedCode: number, take: Waiting["take"], reject: Waiting["reject"]): void {
    // The requests of one pass share a write.
    if (this.#unsent.push(frame) === 1) setImmediate(() => this.#send());
    this.#waiting.push({ xid: ++this.#xid, allowedCode, take, reject });
  }

  #send(): void {
    const [frames, bytes] = [this.#unsent, Buffer.concat(this.#unsent)];
    this.#unsent = [];
    let [at, xid] = [0, this.#xid - frames.length];
    for (const { length } of frames) {
      bytes.writeInt32BE(++xid, at + XID_OFFSET);
      at += length;
    }
    this.connection.write(bytes);
  }
}

/** Reads the text at `at` of a reply's body. */
export function textAt(body: Buffer, at = 0): string {
  return body.toString("latin1", at + 4, at + 4 + body.readInt32BE(at));
}

/** Reads the reply to getChildren. */
export function namesIn(body: Buffer): string[] {
  const names: string[] = [];
  for (let at = 4; at < body.length; at += 4 + body.readInt32BE(at)) names.push(textAt(body, at));
  return names;
}
