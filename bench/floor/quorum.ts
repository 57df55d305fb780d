/**
 * The system calls of replication, and nothing else. A follower forwards the writes of a turn. The
 * leader sends them to all, each server writes them to its disk, and a majority commits them.
 */
import { constants, fsyncSync, openSync, write, writeFileSync } from "node:fs";
import type { Socket } from "node:net";
import { Chunks, LONG_READ_BYTES, makeDirect } from "../../src/server/net/direct-socket.ts";
import { JuteWriter } from "../../src/wire/index.ts";
import { FrameSplitter } from "../raw-frames.ts";

/** The log is one file, which is written again and again. */
const LOG_BYTES = 64 * 1024 * 1024;
/** A packet begins with one of these, or else with the number of the server whose writes it has. */
const [ACK, COMMIT] = [-1, -2];

interface Link {
  readonly socket: Socket;
  readonly out: JuteWriter;
  ackedCount: number;
}

/** Applies committed frames. `isOwn` is true if clients of this server have sent them. */
type Apply = (frames: Buffer, isOwn: boolean) => void;

export class Quorum {
  /** Takes the frames of this server's clients. */
  readonly writes = new JuteWriter();
  readonly #id: number;
  readonly #apply: Apply;
  readonly #schedule: () => void;
  readonly #log: number;
  readonly #links: Link[] = [];
  readonly #unlogged = new JuteWriter();
  readonly #proposed: { readonly origin: number; readonly frames: Buffer }[] = [];
  #logAt = 0;
  #isLogging = false;
  #proposedCount = 0;
  #loggedCount = 0;
  #committedCount = 0;

  /** Server 0 leads. */
  constructor(id: number, apply: Apply, schedule: () => void) {
    [this.#id, this.#apply, this.#schedule] = [id, apply, schedule];
    writeFileSync("log", Buffer.alloc(LOG_BYTES));
    this.#log = openSync("log", constants.O_WRONLY | constants.O_DSYNC);
    fsyncSync(this.#log);
  }

  get linkCount(): number {
    return this.#links.length;
  }

  addLink(socket: Socket): void {
    const [link, splitter] = [
      { socket, out: new JuteWriter(), ackedCount: 0 },
      new FrameSplitter(),
    ];
    this.#links.push(link);
    makeDirect(socket, new Chunks(LONG_READ_BYTES));
    socket.on("data", (chunk: Buffer) => {
      this.#schedule();
      splitter.push(chunk, (bytes, start, end) => {
        const kind = bytes.readInt32BE(start);
        if (kind === ACK) link.ackedCount = bytes.readInt32BE(start + 4);
        else if (kind === COMMIT) this.#commit(bytes.readInt32BE(start + 4));
        else {
          const frames = bytes.subarray(start + 4, end);
          // The splitter reuses the buffer in which it has joined a frame.
          this.#propose(kind, bytes === chunk ? frames : Buffer.from(frames));
        }
      });
    });
  }

  takeTurn(): void {
    if (this.writes.length > 0) {
      const frames = this.writes.takeCopy();
      if (this.#id === 0) this.#propose(0, frames);
      else this.#send(this.#id, frames);
    }
    if (this.#id === 0) {
      const counts = [this.#loggedCount, ...this.#links.map(({ ackedCount }) => ackedCount)];
      const count = counts.sort((one, other) => other - one)[counts.length >> 1]!;
      if (count > this.#committedCount) this.#sendCount(COMMIT, count);
      this.#commit(count);
    }
    if (!this.#isLogging && this.#unlogged.length > 0) this.#writeLog();
    for (const { socket, out } of this.#links) if (out.length > 0) out.sendTo(socket);
  }

  #propose(origin: number, frames: Buffer): void {
    this.#proposedCount += 1;
    this.#proposed.push({ origin, frames });
    this.#unlogged.writeRaw(frames);
    if (this.#id === 0) this.#send(origin, frames);
  }

  #writeLog(): void {
    const count = this.#proposedCount;
    this.#isLogging = true;
    this.#unlogged.sendTo({
      write: (bytes, release) => {
        const at = this.#logAt + bytes.length > LOG_BYTES ? 0 : this.#logAt;
        this.#logAt = at + bytes.length;
        write(this.#log, bytes, 0, bytes.length, at, (error) => {
          if (error !== null) throw error;
          release();
          [this.#isLogging, this.#loggedCount] = [false, count];
          if (this.#id !== 0) this.#sendCount(ACK, count);
          this.#schedule();
        });
        return true;
      },
    });
  }

  #commit(count: number): void {
    for (const { origin, frames } of this.#proposed.splice(0, count - this.#committedCount)) {
      this.#committedCount += 1;
      this.#apply(frames, origin === this.#id);
    }
  }

  #send(kind: number, body: Buffer): void {
    for (const { out } of this.#links) {
      out.writeInt(4 + body.length);
      out.writeInt(kind);
      out.writeRaw(body);
    }
  }

  #sendCount(kind: number, count: number): void {
    for (const { out } of this.#links) for (const word of [8, kind, count]) out.writeInt(word);
  }
}
