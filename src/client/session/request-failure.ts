/**
 * Errors that the session itself creates, as opposed to errors in a server's reply. They show what
 * users need to know most: whether the request may have been carried out.
 */
import { WireError, isReadOp, opTraits } from "../../wire/index.ts";
import { ZkError, type ZkErrorCode } from "../zk-error.ts";
import type { RequestQueue } from "./request-queue.ts";
import type { AuthEntry, SessionEffect, SessionRequest } from "./session-request.ts";

/** Limits the retries of a read that breaks every connection. */
const SENDS_MAX = 3;

/** Whether a request changes nothing, so that it can be sent again. */
function isRead(request: SessionRequest): boolean {
  return opTraits(request.op).resend === true;
}

/** The code that requests fail with in each state that ends a session. */
export const endCodes = {
  expired: "sessionExpired",
  "auth-failed": "authFailed",
  closed: "clientClosed",
} as const;

/** Why all requests of a session fail. */
export interface SessionFailure {
  readonly code: ZkErrorCode;
  /** Says more than the code does. */
  readonly cause?: Error | undefined;
}

/** Creates the error of a request that was never sent, or whose reply could not be used. */
export function failureOf(
  { action, path, sent }: Pick<SessionRequest, "action" | "path" | "sent">,
  { code, cause }: SessionFailure,
  mayBeDone = false,
): ZkError {
  const outcomeUnknown = mayBeDone || sent !== undefined;
  if (cause === undefined) return ZkError.withCode(code, action, { path, outcomeUnknown });
  return ZkError.because(code, action, { path, cause, outcomeUnknown, reason: cause.message });
}

const lostInFlight = new WeakSet<ZkError>();

/** Whether the request was in flight when its connection was lost. */
export function wasLostInFlight(failure: ZkError): boolean {
  return lostInFlight.has(failure);
}

/** Fails the requests of a lost connection, except those that the next one can recover. */
export function failSent(
  queue: RequestQueue,
  cause: Error | null,
  recovers: boolean,
): SessionEffect[] {
  // A reply that could not be read would end the next connection, too.
  const isUnreadable = cause instanceof ZkError && cause.cause instanceof WireError;
  return queue
    .takeSent((request, sends) => {
      if (isUnreadable) return false;
      if (!recovers || request.isWithdrawn === true) return isRead(request) && sends < SENDS_MAX;
      return isRead(request) || isReadOp(request.op) || request.sent !== undefined;
    })
    .map((request) => {
      const { action, path } = request;
      const options = { path, cause: cause ?? undefined, outcomeUnknown: !isRead(request) };
      const failure = ZkError.withCode("connectionLoss", action, options);
      lostInFlight.add(failure);
      return failed(request, failure);
    });
}

/** Fails the requests of a connection that the server has refused to serve with `err`. */
export function failRefused(queue: RequestQueue, err: number): SessionEffect[] {
  const { code } = ZkError.fromReply(err, "", undefined);
  // A znode quota has the same code, in which case the disconnect may be a coincidence.
  const mayBeDone = code === "quotaExceeded";
  return queue
    .takeSent(() => false)
    .map((one) => failed(one, failureOf(one, { code }, mayBeDone && !isRead(one))));
}

/** Fails all requests, in their order. A write that was sent may have happened. */
export function failAll(queue: RequestQueue, why: SessionFailure): SessionEffect[] {
  return [
    ...queue.takeSent(() => false).map((one) => failed(one, failureOf(one, why, !isRead(one)))),
    ...queue.takeWaiting().map((one) => failed(one, failureOf(one, why))),
  ];
}

/** Creates the error of a request whose reply was skipped. */
export function longReplyFailure(request: SessionRequest, bytes: number, max: number): ZkError {
  const { action, path } = request;
  const reason = `the reply has ${bytes} bytes, at most ${max} are allowed`;
  return ZkError.because("marshallingError", action, {
    path,
    reason: `${reason} (replyBytesMax)`,
    outcomeUnknown: !isRead(request),
  });
}

function failed(request: SessionRequest, failure: ZkError): SessionEffect {
  return { type: "settled", request, failure };
}

/** Creates the error of a request that waited `waitedMs` for a connection. */
export function overdueFailure(
  { action, path, sent }: SessionRequest,
  waitedMs: number,
  cause: Error | null,
): ZkError {
  const last = cause === null ? "" : ` (last error: ${cause.message})`;
  const lost = sent && "the connection to the server was lost, and the write may have been applied";
  const waited = `no server was reachable within ${waitedMs} ms${last}`;
  const reason = lost === undefined ? waited : `${lost}; ${waited}`;
  const options = { path, reason, cause: cause ?? undefined, outcomeUnknown: sent !== undefined };
  return ZkError.because("connectionLoss", action, options);
}

export function authFailure(entry: AuthEntry, why: SessionFailure): SessionEffect {
  const failure = failureOf({ action: `add ${entry.scheme} credentials`, path: undefined }, why);
  return { type: "auth", entry, failure };
}
