/**
 * Sends the answers to calls in turns. A browser has six HTTP/1.1 connections to a host for all its
 * windows, so no response may keep one for long. After a turn, the response ends with a ticket,
 * and the call goes on in the response to `resume`.
 */
import { randomBytes } from "node:crypto";
import type { Response } from "express";
import type { Line } from "../api/call.ts";
import type { Authorization } from "../authorizer.ts";
import { writeLine } from "./response.ts";

/** The page has left if it does not resume within this time. */
const RESUME_MS = 60_000;
/** Beyond this number of unused tickets, the oldest is revoked. */
const TICKETS_MAX = 10_000;

/** The lines of one call, on their way through one response after another. */
export class Answer {
  /** Who has made the call. */
  readonly admission: Authorization;
  readonly isChange: boolean;
  readonly #left = new AbortController();
  readonly #unsent: Line<unknown>[] = [];
  /** Null between two turns. */
  #response: Response | null = null;
  #isComplete = false;
  #onProgress: (() => void) | undefined;

  constructor(admission: Authorization, isChange: boolean) {
    this.admission = admission;
    this.isChange = isChange;
  }

  /** Aborts when nobody reads the answer any more. */
  get signal(): AbortSignal {
    return this.#left.signal;
  }

  write(line: Line<unknown>): void {
    if (!this.signal.aborted) this.#unsent.push(line);
    this.#flush();
  }

  /** Resolves when the page has taken all lines, or has left. */
  async drained(): Promise<void> {
    const isBehind = () => this.#unsent.length > 0 || this.#response?.writableNeedDrain === true;
    while (!this.signal.aborted && isBehind()) {
      await new Promise<void>((resolve) => (this.#onProgress = resolve));
    }
  }

  end(): void {
    this.#isComplete = true;
    this.#flush();
  }

  abandon(): void {
    this.#unsent.length = 0;
    this.#left.abort();
    this.#onProgress?.();
  }

  beginTurn(response: Response): void {
    this.#response = response;
    response.on("drain", () => this.#onProgress?.());
    response.once("close", () => {
      if (this.#response === response) this.abandon();
    });
    if (response.destroyed) this.abandon();
    this.#flush();
  }

  endTurn(ticket: string): void {
    const response = this.#response;
    if (response === null) return;
    this.#response = null;
    writeLine(response, { ticket });
    response.end();
  }

  #flush(): void {
    const response = this.#response;
    if (response === null) return;
    for (const line of this.#unsent.splice(0)) writeLine(response, line);
    if (this.#isComplete) response.end();
    this.#onProgress?.();
  }
}

export class Answers {
  /** The answers between two turns, the oldest first. */
  readonly #byTicket = new Map<string, { answer: Answer; expiry: NodeJS.Timeout }>();
  readonly #turnMs: number;
  #isClosing = false;

  constructor(turnMs: number) {
    this.#turnMs = turnMs;
  }

  /** Gives an answer one turn on a response. */
  send(answer: Answer, response: Response): void {
    const turn = setTimeout(() => {
      const isOver = response.writableEnded || response.destroyed;
      if (!isOver && !this.#isClosing) answer.endTurn(this.#issueTicket(answer));
    }, this.#turnMs).unref();
    response.once("close", () => clearTimeout(turn));
    answer.beginTurn(response);
  }

  /** A ticket is valid once, so that a repeated request fails instead of skipping lines. */
  redeem(ticket: string): Answer | undefined {
    const waiting = this.#byTicket.get(ticket);
    this.#byTicket.delete(ticket);
    clearTimeout(waiting?.expiry);
    return waiting?.answer;
  }

  /** Lets the present turns last, because no page can resume after the shutdown. */
  close(): void {
    this.#isClosing = true;
    for (const ticket of this.#byTicket.keys()) this.redeem(ticket)?.abandon();
  }

  #issueTicket(answer: Answer): string {
    const ticket = randomBytes(32).toString("base64url");
    const expiry = setTimeout(() => this.redeem(ticket)?.abandon(), RESUME_MS).unref();
    this.#byTicket.set(ticket, { answer, expiry });
    const [oldest = ""] = this.#byTicket.keys();
    if (this.#byTicket.size > TICKETS_MAX) this.redeem(oldest)?.abandon();
    return ticket;
  }
}
