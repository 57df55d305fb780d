/**
 * A simulated client. It has one session at a time and several requests under way. It keeps the
 * session alive by pings, and moves it to another server when the connection is lost. It checks
 * what every client is promised: replies in the order of requests, a state that never goes back,
 * writes that are seen, watches that fire, and fresh reads after a sync. `workload.ts` chooses the
 * requests.
 */
import { randomInt } from "../../../src/base/index.ts";
import { CONFIG_PATH } from "../../../src/tree/index.ts";
import {
  ErrorCode,
  FrameDecoder,
  JuteReader,
  JuteWriter,
  OpCode,
  Xid,
  formatHex,
  readConnectResponse,
  writeConnectRequest,
  writeReadRequest,
  writeSetWatches,
} from "../../../src/wire/index.ts";
import type { ConnectRequest, EventType } from "../../../src/wire/index.ts";
import { createConnection, attachNetwork, type Socket } from "../machine/net.ts";
import { Process } from "../machine/process.ts";
import { Violation } from "../violation.ts";
import { ClientWatches } from "./client-watches.ts";
import { clientPort } from "./config-files.ts";
import { checkConfigRead, checkRead, checkWrite, type Reply } from "./reply-check.ts";
import { encodeWriteBody, opCodeOf, showRequest } from "./request.ts";
import type { ReadRequest, WriteRequest } from "./request.ts";
import type { World } from "./world.ts";

/** Knowledge that all clients of a run share. */
export interface Acknowledged {
  /** zxid of the newest write that was acknowledged to any client. */
  zxid: bigint;
}

type Pending =
  | { readonly kind: "write"; readonly request: WriteRequest; readonly above: bigint }
  | { readonly kind: "read"; readonly request: ReadRequest; readonly above: bigint }
  | { readonly kind: "sync"; readonly path: string; readonly above: bigint };

interface Connection {
  readonly socket: Socket;
  readonly decoder: FrameDecoder;
  readonly host: string;
  isOpen: boolean;
  /** Whether the server knows all watches. */
  isWatching: boolean;
  /** Whether setWatches is answered, and no later frame has shown at which zxid. */
  isRearming?: boolean;
  /** xid of the last write sent on this connection; 0 before the first. */
  lastWriteXid: number;
  hasTimedOut?: boolean;
  lastHeardMs: number;
  lastSentMs: number;
  readonly pending: (Pending & { readonly xid: number })[];
  /** When the unanswered pings were sent. */
  readonly pings: number[];
  /** The time, and the next xid, at which the session expired. */
  expiry?: { readonly atMs: number; readonly xid: number };
}

/** The server that a client tries first, and its session timeout. */
export interface Placement {
  readonly serverIndex: number;
  readonly timeoutMs: number;
}

const frameBytesMax = 4 * 1024 * 1024;

export class SimClient {
  readonly process: Process;
  readonly watches: ClientWatches;
  readonly #world: World;
  readonly #acknowledged: Acknowledged;
  readonly #id: number;
  #sessionId = 0n;
  #password: Buffer = Buffer.alloc(16);
  #timeoutMs: number;
  #lastZxid = 0n;
  #lastWriteZxid = 0n;
  #nextXid = 1;
  #connection: Connection | undefined;
  #serverIndex: number;
  #isClosing = false;
  /** Start of the session on the current connection; Infinity without one. */
  #steadySinceMs = Infinity;

  constructor(id: number, world: World, acknowledged: Acknowledged, place?: Placement) {
    const { random, options, servers } = world;
    this.#id = id;
    this.#world = world;
    this.#acknowledged = acknowledged;
    this.#timeoutMs = place?.timeoutMs ?? options.sessionTimeoutMs;
    this.#serverIndex = place?.serverIndex ?? randomInt(random, 0, servers.length);
    this.watches = new ClientWatches(`client ${id}`, id % 4 === 0 && !place ? ["/a", "/b/x"] : []);
    const machine = `10.1.0.${id}`;
    const now = (): number => world.scheduler.nowMs;
    const clock = { rate: 1, monotonicMs: now, wallMs: now };
    this.process = new Process(world, { machine, life: 1 }, clock);
    attachNetwork(this.process, world.network);
  }

  get sessionId(): bigint {
    return this.#sessionId;
  }

  get password(): Buffer {
    return this.#password;
  }

  get timeoutMs(): number {
    return this.#timeoutMs;
  }

  get isConnected(): boolean {
    return this.#connection?.isOpen === true && this.#connection.isWatching;
  }

  /** The server that it is connected to. */
  get serverHost(): string | undefined {
    return this.#connection?.host;
  }

  get pendingCount(): number {
    return this.#connection?.pending.length ?? 0;
  }

  /** The zxid of the newest state that it has seen. */
  get lastZxid(): bigint {
    return this.#lastZxid;
  }

  /** How long one server has served this client, which leaves a server that does not answer. */
  get steadyForMs(): number {
    return Math.max(0, this.#world.scheduler.nowMs - this.#steadySinceMs);
  }

  get isClosing(): boolean {
    return this.#isClosing;
  }

  start(): void {
    this.process.enter(() => this.#connect());
    this.#keep();
  }

  /** From now on, no new request may be answered: the connection's lease must have ended. */
  sessionExpired(): void {
    const { options, scheduler } = this.#world;
    if (this.#connection === undefined) return;
    if (options.electionTimeoutMs === 0 || this.#timeoutMs < 4_000) return;
    const warnsAtMs = this.#connection.lastHeardMs + (this.#timeoutMs * 2) / 3;
    if (options.incident !== undefined && this.isConnected && warnsAtMs > scheduler.nowMs)
      throw new Violation("clients are warned before they expire", `client ${this.#id} is not`);
    this.#connection.expiry = { atMs: scheduler.nowMs, xid: this.#nextXid };
  }

  /** Ends the client without closing its session. */
  die(): void {
    this.process.end();
  }

  write(request: WriteRequest): void {
    const xid = this.#takeXid();
    const connection = this.#connection;
    const afterXid = connection?.lastWriteXid ?? 0;
    this.#world.history.asks(this.#sessionId, xid, { request, afterXid });
    if (connection?.isOpen === true) connection.lastWriteXid = xid;
    if (request.kind === "close") this.#isClosing = true;
    const above = this.#acknowledged.zxid;
    this.#request({ xid, kind: "write", request, above }, opCodeOf(request.kind), (writer) => {
      writer.writeRaw(encodeWriteBody(request));
    });
  }

  /** @param above the lowest zxid that the reply may have, for reads after a sync. */
  read(request: ReadRequest, above = 0n): void {
    const xid = this.#takeXid();
    this.#request({ xid, kind: "read", request, above }, opCodeOf(request.kind), (writer) => {
      writeReadRequest(writer, request);
    });
  }

  /** Sends a sync and a read, which must show every write that was acknowledged to any client. */
  syncAndRead(request: ReadRequest): void {
    const above = this.#acknowledged.zxid;
    const { path } = request;
    this.#request({ xid: this.#takeXid(), kind: "sync", path, above }, OpCode.sync, (writer) => {
      writer.writeString(path);
    });
    this.read(request, above);
  }

  /** Sends a read that must show as much without a sync. */
  readFresh(request: ReadRequest): void {
    this.read(request, this.#acknowledged.zxid);
  }

  ping(): void {
    const connection = this.#connection;
    if (connection?.isOpen !== true) return;
    connection.pings.push(this.#world.scheduler.nowMs);
    this.#send(connection, Xid.ping, OpCode.ping, () => undefined);
  }

  /** Sends pings, and leaves a server that does not answer. */
  #keep(): void {
    this.process.later(randomInt(this.#world.random, 20, 60), () => {
      this.#keep();
      const connection = this.#connection;
      if (connection === undefined) return;
      const { nowMs } = this.#world.scheduler;
      const limitMs = connection.isOpen ? undefined : this.#world.options.connectTimeoutMs;
      if (nowMs - connection.lastHeardMs > (limitMs ?? (this.#timeoutMs * 2) / 3)) {
        this.#world.note(0n, `client ${this.#id} hears nothing from`, connection.host);
        const [oldest] = connection.pending;
        if (oldest !== undefined && this.#world.options.isFaultless === true) {
          const text = `client ${this.#id} waits in vain for its ${oldest.kind} ${oldest.xid}`;
          throw new Violation("every request is answered", text);
        }
        connection.hasTimedOut = true;
        connection.socket.destroy();
      } else if (nowMs - connection.lastSentMs > this.#timeoutMs / 3) {
        this.ping();
      }
    });
  }

  #connect(): void {
    const { servers, scheduler } = this.#world;
    const server = servers[this.#serverIndex++ % servers.length]!;
    const socket = createConnection({ host: server.host, port: clientPort });
    const { nowMs } = scheduler;
    const connection: Connection = {
      socket,
      decoder: new FrameDecoder(frameBytesMax),
      host: server.host,
      isOpen: false,
      isWatching: false,
      lastWriteXid: 0,
      lastHeardMs: nowMs,
      lastSentMs: nowMs,
      pending: [],
      pings: [],
    };
    this.#connection = connection;
    this.#steadySinceMs = Infinity;
    socket.on("connect", () => this.#hello(connection));
    socket.on("data", (chunk: Buffer) => {
      connection.lastHeardMs = scheduler.nowMs;
      connection.decoder.push(chunk, (buffer, offset, end) => {
        if (this.#connection !== connection) return;
        this.#receive(connection, new JuteReader(Buffer.from(buffer.subarray(offset, end))));
      });
    });
    socket.on("error", () => undefined);
    socket.on("close", () => this.#lost(connection));
  }

  #hello({ socket }: Connection): void {
    const writer = new JuteWriter(64);
    const request: ConnectRequest = {
      protocolVersion: 0,
      lastZxidSeen: this.#lastZxid,
      timeoutMs: this.#timeoutMs,
      sessionId: this.#sessionId,
      password: this.#password,
      readOnly: false,
    };
    writeConnectRequest(writer, request);
    socket.write(framed(writer.take()));
  }

  #lost(connection: Connection): void {
    if (this.#connection !== connection) return;
    if (connection.isOpen)
      this.#world.losses.disconnected(
        this.#sessionId,
        this.pendingCount,
        connection.hasTimedOut === true,
      );
    this.#connection = undefined;
    this.#steadySinceMs = Infinity;
    if (this.#isClosing && connection.isOpen) this.#newSession();
    this.process.later(randomInt(this.#world.random, 0, 200), () => this.#connect());
  }

  /** Starts over as another client, which has seen nothing. */
  #newSession(): void {
    this.#sessionId = 0n;
    this.#password = Buffer.alloc(16);
    this.#lastZxid = 0n;
    this.#lastWriteZxid = 0n;
    this.#nextXid = 1;
    this.#isClosing = false;
    this.watches.clear();
  }

  #receive(connection: Connection, reader: JuteReader): void {
    if (!connection.isOpen) {
      this.#welcomed(connection, reader);
      return;
    }
    const reply: Reply & { readonly xid: number } = {
      xid: reader.readInt(),
      zxid: reader.readLong(),
      err: reader.readInt(),
      body: reader,
    };
    this.#world.history.shown(reply.zxid, `client ${this.#id}`);
    if (connection.isRearming === true && reply.zxid >= 0n) {
      this.watches.rearmed(reply.xid === Xid.notification ? reply.zxid - 1n : reply.zxid);
      connection.isRearming = false;
      connection.isWatching = true;
    }
    if (reply.xid === Xid.notification) {
      this.watches.told(
        reader.readInt() as EventType,
        (reader.readInt(), reader.readRequiredString("path")),
        reply.zxid,
        this.#world.history.model,
      );
      return;
    }
    this.#checkLease(connection, reply.xid);
    if (reply.xid === Xid.setWatches) {
      connection.isRearming = true;
      return;
    }
    this.#seen(reply.zxid);
    if (connection.isWatching) this.watches.shown(reply.zxid, this.#world.history.model);
    if (reply.xid === Xid.ping) connection.pings.shift();
    else this.#answered(connection, reply);
  }

  #checkLease({ expiry, pings, host }: Connection, xid: number): void {
    if (expiry === undefined) return;
    if (xid === Xid.ping ? pings[0]! <= expiry.atMs : xid < expiry.xid) return;
    const text = `${host} answers client ${this.#id}, whose session expired at ${expiry.atMs} ms`;
    throw new Violation("clients are disconnected before they expire", text);
  }

  #welcomed(connection: Connection, reader: JuteReader): void {
    const { sessionId, timeoutMs, password } = readConnectResponse(reader);
    if (timeoutMs === 0) {
      // The end may not be decided yet, but the server that reports it has at least proposed it.
      this.#newSession();
      connection.socket.destroy();
      return;
    }
    if (this.#sessionId !== 0n && sessionId !== this.#sessionId) {
      throw new Violation("sessions are kept", `client ${this.#id} got another session`);
    }
    this.#sessionId = sessionId;
    this.#timeoutMs = timeoutMs;
    this.#password = password;
    connection.isOpen = true;
    this.#world.losses.noteLease(sessionId, "valid");
    this.#steadySinceMs = this.#world.scheduler.nowMs;
    this.#world.note(0n, `client ${this.#id} has session`, sessionId, "at", connection.host);
    const { isPersistent } = this.watches;
    const type = isPersistent ? OpCode.setWatches2 : OpCode.setWatches;
    const restore = requestFrame(Xid.setWatches, type, (writer) => {
      writeSetWatches(writer, this.watches.request(this.#lastZxid), isPersistent);
    });
    // Only the reply to the ping has the zxid at which the watches were set.
    connection.lastSentMs = this.#world.scheduler.nowMs;
    connection.pings.push(connection.lastSentMs);
    connection.socket.write(Buffer.concat([restore, requestFrame(Xid.ping, OpCode.ping)]));
  }

  #answered(connection: Connection, reply: Reply & { readonly xid: number }): void {
    const pending = connection.pending.shift();
    if (pending?.xid !== reply.xid) {
      const text = `client ${this.#id} gets ${reply.xid}, expected ${pending?.xid}`;
      throw new Violation("replies come in order", text);
    }
    if (pending.kind === "write") this.#checkWrite(pending, reply);
    else if (pending.kind === "read") this.#checkRead(pending, reply);
    else this.#world.history.synced(this.#sessionId, reply.xid);
  }

  #checkWrite(pending: Extract<Pending, { kind: "write" }>, reply: Reply): void {
    const { request, above } = pending;
    const { history } = this.#world;
    const { zxid } = reply;
    const outcome = history.outcomeOf(zxid);
    if (outcome === undefined) {
      const text = `${showRequest(request)} of client ${this.#id} as ${formatHex(zxid)}`;
      throw new Violation("acknowledged writes are decided", text);
    }
    if (zxid <= above || zxid <= this.#lastWriteZxid) {
      const text = `${showRequest(request)} as ${formatHex(zxid)}, after ${formatHex(above)} was acknowledged`;
      throw new Violation("writes are linearizable", text);
    }
    checkWrite(request, outcome, reply);
    this.#lastWriteZxid = zxid;
    if (zxid > this.#acknowledged.zxid) this.#acknowledged.zxid = zxid;
  }

  #checkRead({ request, above }: Extract<Pending, { kind: "read" }>, reply: Reply): void {
    const { zxid, err } = reply;
    if (zxid < above) {
      const text = `${showRequest(request)} shows ${formatHex(zxid)}, ${formatHex(above)} was acknowledged`;
      throw new Violation("synced reads are fresh", text);
    }
    const { model, members } = this.#world.history;
    if (request.path === CONFIG_PATH) {
      checkConfigRead(members, request, reply);
      return;
    }
    checkRead(model, request, reply);
    const isMissing = err === ErrorCode.noNode;
    if (request.watch && (!isMissing || request.kind === "exists")) {
      this.watches.add(request.kind, request.path, zxid, isMissing);
    }
  }

  /** Checks that the state which the session sees never goes back. */
  #seen(zxid: bigint): void {
    if (zxid < this.#lastZxid) {
      const text = `client ${this.#id} sees ${formatHex(zxid)} after ${formatHex(this.#lastZxid)}`;
      throw new Violation("sessions never see the past", text);
    }
    this.#lastZxid = zxid;
  }

  #takeXid(): number {
    return this.#nextXid++;
  }

  #request(
    pending: Pending & { readonly xid: number },
    type: number,
    write: (writer: JuteWriter) => void,
  ): void {
    const connection = this.#connection;
    if (connection?.isOpen !== true) return;
    connection.pending.push(pending);
    this.#send(connection, pending.xid, type, write);
  }

  #send(
    connection: Connection,
    xid: number,
    type: number,
    write: (writer: JuteWriter) => void,
  ): void {
    connection.lastSentMs = this.#world.scheduler.nowMs;
    connection.socket.write(requestFrame(xid, type, write));
  }
}

function framed(payload: Buffer): Buffer {
  const length = Buffer.alloc(4);
  length.writeInt32BE(payload.length);
  return Buffer.concat([length, payload]);
}

function requestFrame(xid: number, type: number, write?: (writer: JuteWriter) => void): Buffer {
  const writer = new JuteWriter(64);
  writer.writeInt(xid);
  writer.writeInt(type);
  write?.(writer);
  return framed(writer.take());
}
