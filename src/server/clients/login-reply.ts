/** The reply to an `auth` or `sasl` request, and the records of a login that has failed. */
import type { AccessAudit } from "../audit/index.ts";
import type { AuthReply } from "../auth/index.ts";
import type { ConnectionGate } from "./connection-gate.ts";
import type { ReplyWriter } from "./reply-writer.ts";

const OTHER_ENSEMBLE = { scheme: "ensemble", reason: "the client looks for another ensemble" };

type Client = Parameters<AccessAudit["loginRefused"]>[1] & {
  markDirty(): void;
  end(): void;
  destroy(): void;
};

/** Sends the answer. Without one, the connection is closed at once. */
export function answerLogin(
  gate: Pick<ConnectionGate<unknown>, "metrics" | "audit">,
  client: Client,
  replies: ReplyWriter,
  { xid, answer }: { xid: number; answer: AuthReply | null },
): void {
  if (answer?.isLast !== false) gate.metrics.authFailures += 1;
  const refusal = answer === null ? OTHER_ENSEMBLE : answer.refusal;
  if (refusal !== undefined) gate.audit?.loginRefused("client", client, refusal);
  if (answer === null) {
    client.destroy();
    return;
  }
  const frame = replies.begin(xid, 0n, answer.err);
  if (answer.token !== undefined) replies.out.writeBuffer(answer.token);
  client.markDirty();
  replies.end(frame);
  if (answer.isLast) client.end();
}
