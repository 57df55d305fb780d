/** Clients that visit a random server, create nodes with unique names, and leave. */
import { FrameDecoder, JuteReader, JuteWriter } from "../../../src/wire/index.ts";
import { readConnectResponse, writeConnectRequest } from "../../../src/wire/index.ts";
import { createConnection } from "../machine/net.ts";
import type { Process } from "../machine/process.ts";
import { clientPort } from "../servers/config-files.ts";
import { encodeWriteBody, opCodeOf, type WriteRequest } from "../servers/request.ts";
import type { Ledger } from "./ledger.ts";
import type { Member } from "./member.ts";
import type { Stage } from "./stage.ts";

const PATIENCE_MS = 300;

export class Writers {
  isPaused = false;
  readonly #stage: Stage;
  readonly #members: readonly Member[];
  readonly #ledger: Ledger;
  readonly #process: Process;
  #count = 0;
  #visits = 0;

  constructor(stage: Stage, members: readonly Member[], ledger: Ledger) {
    this.#stage = stage;
    this.#members = members;
    this.#ledger = ledger;
    this.#process = stage.newProcess();
    this.#goOn();
  }

  /** Returns when no client waits for an answer any more. */
  pause(): void {
    this.isPaused = true;
    this.#stage.until(() => this.#visits === 0, 2 * PATIENCE_MS);
  }

  /** Sends one client to a server now, by default with random writes. */
  visit(member: Member, given?: WriteRequest[]): void {
    this.#process.enter(() => this.#visit(member, given));
  }

  #goOn(): void {
    this.#process.later(this.#stage.between(20, 250), () => {
      this.#goOn();
      if (!this.isPaused) this.#visit(this.#stage.pick(this.#members));
    });
  }

  #visit(member: Member, given?: WriteRequest[]): void {
    if (!member.isRunning) return;
    const socket = createConnection({ host: member.machine.host, port: clientPort });
    const decoder = new FrameDecoder(4096);
    const send = (fill: (writer: JuteWriter) => void): void => {
      const writer = new JuteWriter(64);
      writer.writeInt(0);
      fill(writer);
      const frame = Buffer.from(writer.take());
      frame.writeInt32BE(frame.length - 4);
      socket.write(frame);
    };
    let requests: WriteRequest[] | undefined;
    const receive = (reader: JuteReader): void => {
      if (requests === undefined) {
        requests = readConnectResponse(reader).timeoutMs === 0 ? [] : (given ?? this.#draw(member));
        for (const [index, request] of requests.entries()) {
          send((writer) => {
            writer.writeInt(index + 1);
            writer.writeInt(opCodeOf(request.kind));
            writer.writeRaw(encodeWriteBody(request));
          });
        }
        return;
      }
      const [request, zxid] = [requests[reader.readInt() - 1], reader.readLong()];
      if (request?.kind !== "create" || reader.readInt() !== 0) return;
      this.#ledger.acknowledged(request.path, zxid, member);
    };
    const hello = { protocolVersion: 0, lastZxidSeen: 0n, timeoutMs: 600, sessionId: 0n };
    socket.on("connect", () => {
      const password = Buffer.alloc(16);
      send((writer) => writeConnectRequest(writer, { ...hello, password, readOnly: false }));
    });
    socket.on("data", (chunk: Buffer) => {
      decoder.push(chunk, (bytes, from, to) => {
        receive(new JuteReader(Buffer.from(bytes.subarray(from, to))));
      });
    });
    socket.on("error", () => undefined);
    socket.on("close", () => (this.#visits -= 1));
    this.#visits += 1;
    this.#process.later(PATIENCE_MS, () => socket.destroy());
  }

  #draw({ takesWrites }: Member): WriteRequest[] {
    const length = takesWrites ? this.#stage.between(1, 2) : 0;
    const creates = Array.from({ length }, (): WriteRequest => {
      const path = `/write-${String(++this.#count).padStart(5, "0")}`;
      return { kind: "create", path, data: "", isEphemeral: false, isSequential: false };
    });
    return this.#stage.chance(0.9) ? [...creates, { kind: "close" }] : creates;
  }
}
