/**
 * One call to a member's election port, which finds out what runs there.
 *
 * ZooKeeper and Ensemble 0.6 close the connection instead of answering the question. So does a
 * proxy whose server is down. A second connection tells them apart: only a server keeps it open
 * while its greeting is incomplete, and closes it when the greeting turns out to be invalid.
 *
 * ZooKeeper reads one greeting at a time, and a proxy may reorder connections. So the second one is
 * dialled only after the first has closed.
 */
import { isIP, type Socket } from "node:net";
import { errnoOf } from "../../base/index.ts";
import { INVALID_GREETING, WireError, decodeIdAnswer, type IdAnswer } from "../../wire/index.ts";
import { peerAddress } from "../net/socket-address.ts";

export type Finding =
  | ({ readonly kind: "answer" } & IdAnswer)
  | { readonly kind: "older" }
  /** No connection, and no refusal either, as with a firewall. `ips` are those of the host. */
  | { readonly kind: "filtered"; readonly reason: string; readonly ips: readonly string[] }
  | { readonly kind: "failure"; readonly reason: string };

export interface CallOptions {
  readonly host: string;
  readonly dial: (connected: () => void) => Socket;
  readonly question: Buffer;
  /** How much longer the second connection must last. Without it, no older server is recognised. */
  readonly holdMs: number | undefined;
}

/** Longest wait for each step of a call, in ms. */
const STEP_MS = 2000;
const FILTERED_CODES = ["ETIMEDOUT", "EHOSTUNREACH", "ENETUNREACH"];
const NO_RESPONSE = "no response";
const NO_ANSWER = "it closes the connection without an answer";

export class CallBack {
  readonly #options: CallOptions;
  readonly #sockets: Socket[] = [];
  readonly #ips: string[];
  #done: ((finding: Finding) => void) | undefined;
  #timer: NodeJS.Timeout | undefined;
  #isConnected = false;
  #isTold = false;

  constructor(options: CallOptions, done: (finding: Finding) => void) {
    this.#options = options;
    this.#done = done;
    this.#ips = isIP(options.host) === 0 ? [] : [options.host];
    this.#after(STEP_MS, () => this.#notConnected(NO_RESPONSE, true));
    this.#ask();
  }

  cancel(): void {
    this.#done = undefined;
    clearTimeout(this.#timer);
    for (const socket of this.#sockets) socket.destroy();
  }

  #ask(): void {
    const { question, holdMs } = this.#options;
    let received = Buffer.alloc(0);
    let error: Error | undefined;
    let askedAtMs: number | undefined;
    const socket = this.#dial(() => {
      askedAtMs = performance.now();
      socket.write(question);
    });
    socket.on("lookup", (failure: Error | null, ip: string) => {
      if (failure === null) this.#ips.push(ip);
    });
    socket.once("connect", () => {
      this.#isConnected = true;
      this.#after(STEP_MS, () => this.#fail(NO_RESPONSE));
    });
    socket.on("data", (chunk: Buffer) => {
      received = Buffer.concat([received, chunk]);
      this.#read(received);
    });
    socket.on("error", (cause) => (error = cause));
    socket.once("close", () => {
      if (this.#done === undefined) return;
      if (!this.#isConnected) {
        const code = errnoOf(error) ?? NO_RESPONSE;
        this.#notConnected(code, FILTERED_CODES.includes(code));
      } else if (holdMs === undefined || askedAtMs === undefined || received.length > 0) {
        this.#fail(NO_ANSWER);
      } else {
        // A proxy without a server takes about as long to close the second one.
        this.#dialSecond(holdMs + Math.ceil(performance.now() - askedAtMs));
      }
    });
  }

  #read(received: Buffer): void {
    try {
      const answer = decodeIdAnswer(received);
      if (answer !== null) this.#finish({ kind: "answer", ...answer });
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      this.#fail("another program answers there");
    }
  }

  #dialSecond(holdMs: number): void {
    this.#after(STEP_MS, () => this.#fail(NO_RESPONSE));
    const socket = this.#dial(() => {
      socket.write(INVALID_GREETING.start);
      this.#hold(socket, holdMs);
    });
    socket.on("data", () => this.#fail("another program answers there"));
    socket.on("error", () => socket.destroy());
    socket.once("close", () => {
      if (this.#isTold) this.#finish({ kind: "older" });
      else this.#fail(NO_ANSWER);
    });
  }

  #hold(socket: Socket, holdMs: number): void {
    this.#after(holdMs, () => {
      if (socket.readableEnded || socket.destroyed) {
        this.#fail(NO_ANSWER);
        return;
      }
      this.#isTold = true;
      socket.write(INVALID_GREETING.end);
      this.#after(STEP_MS, () => this.#fail(NO_RESPONSE));
    });
  }

  #dial(connected: () => void): Socket {
    const socket = this.#options.dial(() => {
      if (this.#done !== undefined) connected();
    });
    this.#sockets.push(socket);
    return socket;
  }

  /** Replaces the timer. What has arrived during a stall of this process is read before it acts. */
  #after(ms: number, act: () => void): void {
    clearTimeout(this.#timer);
    if (this.#done === undefined) return;
    const timer = setTimeout(() => {
      setImmediate(() => {
        if (this.#timer === timer && this.#done !== undefined) act();
      });
    }, ms);
    this.#timer = timer;
  }

  #notConnected(reason: string, isFiltered: boolean): void {
    const ips = this.#ips.map((remoteAddress) => peerAddress({ remoteAddress }));
    if (ips.length === 0) this.#fail(`its name does not resolve (${reason})`);
    else if (isFiltered) this.#finish({ kind: "filtered", reason, ips });
    else this.#fail(reason === "ECONNREFUSED" ? "nothing listens there" : reason);
  }

  #fail(reason: string): void {
    this.#finish({ kind: "failure", reason });
  }

  #finish(finding: Finding): void {
    const done = this.#done;
    this.cancel();
    done?.(finding);
  }
}
