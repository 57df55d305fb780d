/**
 * The shipped client session with exactly-once writes. The history checks that each write is done
 * once and in order; this checks that its caller is told the truth.
 */
import { assertDefined } from "../../../src/base/index.ts";
import { silentLogger } from "../../../src/client/client-logger.ts";
import { clientDefaults } from "../../../src/client/client-options.ts";
import { ServerList } from "../../../src/client/servers/server-list.ts";
import { SessionDriver } from "../../../src/client/session/session-driver.ts";
import type { SessionRequest } from "../../../src/client/session/session-request.ts";
import { timingOf } from "../../../src/client/session/session-timing.ts";
import { Session } from "../../../src/client/session/session.ts";
import type { Transport } from "../../../src/client/transport/transport.ts";
import type { ZkError } from "../../../src/client/zk-error.ts";
import type { Timers } from "../../../src/system/index.ts";
import { JuteReader, RESULT_OP, errorCodeName, isWriteOp } from "../../../src/wire/index.ts";
import { JuteWriter, OpCode, readStat, writeReadRequest } from "../../../src/wire/index.ts";
import { requestsOf } from "../../client/support/server-bytes.ts";
import { attachNetwork, createConnection } from "../machine/net.ts";
import { Process } from "../machine/process.ts";
import { Violation } from "../violation.ts";
import { clientPort } from "./config-files.ts";
import { checkWrite } from "./reply-check.ts";
import { encodeWriteBody, opCodeOf, showRequest, type WriteRequest } from "./request.ts";
import type { World } from "./world.ts";

interface Write extends SessionRequest {
  readonly request: WriteRequest;
  reply?: Buffer;
  /** The newest transaction that the read before it has shown. */
  shownZxid?: bigint;
}

export class RecoveringClient {
  readonly process: Process;
  readonly #world: World;
  readonly #session: Session;
  readonly #driver: SessionDriver;
  readonly #pending: Write[] = [];
  /** Writes whose errors promised that they had no effect. */
  readonly #denied: WriteRequest[] = [];
  /** Each write that was given up, with the later ones that were pending then. */
  readonly #dropped: Write[][] = [];
  #writeCount = 0;

  constructor(id: number, world: World) {
    this.#world = world;
    const now = (): number => world.scheduler.nowMs;
    const clock = { rate: 1, monotonicMs: now, wallMs: now };
    const process = new Process(world, { machine: `10.1.0.${id}`, life: 1 }, clock);
    this.process = process;
    attachNetwork(process, world.network);
    const timers: Timers = {
      ...clock,
      defer: (callback) => process.later(0, callback),
      start: (delayMs, callback) => {
        let due: (() => void) | undefined = callback;
        process.later(Math.ceil(delayMs), () => due?.());
        return () => (due = undefined);
      },
    };
    this.#session = new Session({
      ...clientDefaults,
      sessionTimeoutMs: world.options.sessionTimeoutMs,
      connectTimeoutMs: 500,
      handshakeShare: 1 / Math.max(3, world.servers.length),
      readOnly: false,
      renewSession: true,
      recoveryAttemptsMax: 2 * world.servers.length,
      pace: timingOf({}),
      auth: [],
    });
    const addresses = world.servers.map(({ host }) => ({ host, port: clientPort }));
    this.#driver = new SessionDriver({
      timers,
      logger: silentLogger,
      transport: { connect: this.#connect },
      servers: new ServerList(addresses, world.random, { backoffMs: 20, backoffMsMax: 200 }),
      session: this.#session,
      ended: ({ server, cause }) => world.note(0n, `client ${id} leaves`, server.host, cause),
      deliver: (effect) => {
        if (effect.type !== "settled" || effect.request.op === OpCode.exists) return;
        if (effect.failure?.code === "connectionLoss")
          this.#dropped.push(this.#pending.slice(this.#pending.indexOf(effect.request as Write)));
        // The driver would only log a violation.
        process.later(0, () => this.#settled(effect.request, effect.failure));
      },
    });
    this.#driver.start();
  }

  get pendingCount(): number {
    return this.#pending.length;
  }

  write(request: WriteRequest): void {
    const write: Write = {
      request,
      op: opCodeOf(request.kind),
      body: encodeWriteBody(request),
      watch: undefined,
      action: showRequest(request),
      path: "path" in request ? request.path : undefined,
      decode: (reader) => (write.reply = Buffer.from(reader.readRest())),
    };
    this.#pending.push(write);
    if (++this.#writeCount % 3 === 0 && "path" in request) this.#readBefore(write, request.path);
    this.#driver.submit(write);
  }

  #readBefore(write: Write, path: string): void {
    const writer = new JuteWriter();
    writeReadRequest(writer, { path, watch: false });
    const decode = (reader: JuteReader) => (write.shownZxid = readStat(reader).mzxid);
    const body = writer.takeCopy();
    this.#driver.submit({
      op: OpCode.exists,
      body,
      watch: undefined,
      action: "read",
      path,
      decode,
    });
  }

  /** Ends the client without closing its session. */
  end(): void {
    this.process.end();
    const done = this.#denied.find((request) => this.#world.history.zxidOf(request) !== undefined);
    if (done !== undefined) throw new Violation("refused writes have no effect", showRequest(done));
    const isDone = ({ request }: Write) => this.#world.history.zxidOf(request) !== undefined;
    const gap = this.#dropped.find((writes) => !isDone(writes[0]!) && writes.some(isDone));
    if (gap !== undefined) throw new Violation("no write follows a dropped one", gap[0]!.action);
  }

  readonly #connect: Transport["connect"] = (server, handlers) => {
    const socket = createConnection(server);
    let afterXid: number | undefined;
    socket.on("connect", () => handlers.opened());
    socket.on("data", (chunk: Buffer) => handlers.received(chunk));
    socket.on("error", () => undefined);
    socket.on("close", () => handlers.closed(null));
    const send = (bytes: Buffer): void => {
      const requests = afterXid === undefined ? [] : requestsOf(bytes);
      afterXid ??= 0;
      for (const { xid, op } of requests) {
        if (!isWriteOp(op) && op !== RESULT_OP) continue;
        const write = this.#pending.find(({ sent }) => sent?.xid === xid);
        const { request } = assertDefined(write, "every connection offers recovery");
        this.#world.history.asks(this.#session.sessionId, xid, { request, afterXid });
        afterXid = xid;
      }
      socket.write(bytes);
    };
    return { send, close: () => socket.destroy() };
  };

  #settled(settled: SessionRequest, failure: ZkError | null): void {
    const write = this.#pending.shift();
    if (write !== settled) throw new Violation("replies come in order", settled.action);
    const { history, options } = this.#world;
    const { request, action, reply } = write;
    if (failure?.code === "connectionLoss" || failure?.code === "sessionExpired") {
      if (options.isRecoverable === true) throw new Violation("writes survive", failure.message);
      if (!failure.outcomeUnknown) this.#denied.push(request);
      return;
    }
    const zxid = history.zxidOf(request) ?? -1n;
    const outcome = history.outcomeOf(zxid);
    if (outcome === undefined) throw new Violation("acknowledged writes are decided", action);
    if ((write.shownZxid ?? 0n) >= zxid) throw new Violation("reads show no later write", action);
    if (failure === null) {
      checkWrite(request, outcome, { zxid, err: 0, body: new JuteReader(reply) });
    } else if (failure.code !== errorCodeName(outcome.err)) {
      throw new Violation("replies are what the history says", failure.message);
    }
  }
}
