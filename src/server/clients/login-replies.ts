/** Answers a client's logins, and reports those that fail or are missing. */
import { CONFIG_PATH } from "../../tree/index.ts";
import { ErrorCode, OpCode, type JuteReader } from "../../wire/index.ts";
import type { Meter } from "../accounts/index.ts";
import type { AuthReply, Identity } from "../auth/index.ts";
import { pathOfRequest } from "../traffic/traffic-paths.ts";
import type { ConnectionGate } from "./connection-gate.ts";
import type { FramedSocket } from "./framed-socket.ts";
import type { ReplyWriter } from "./reply-writer.ts";

const OTHER_ENSEMBLE = { scheme: "ensemble", reason: "the client expects a different ensemble" };
const NO_LOGIN = { reason: "request without required authentication" };
const NAMED_SCHEMES = ["sasl", "jwt", "ensemble"] as const;

interface Client {
  readonly sessionId: bigint;
  readonly remoteAddress: string;
  readonly authInfo: Identity["ids"];
  readonly identity: Identity;
  readonly meter: Meter;
  readonly frames: FramedSocket;
  readonly replies: ReplyWriter;
  markDirty(): void;
  end(): void;
  destroy(): void;
}

type Reports = Pick<ConnectionGate<Client>, "metrics" | "audit">;

/** Answers `auth` or `sasl`. The client's later requests wait for it. */
export function answerLogin<Connection extends Client>(
  client: Connection,
  reports: Reports & Pick<ConnectionGate<Connection>, "tenants">,
  { xid, type }: { readonly xid: number; readonly type: typeof OpCode.auth | typeof OpCode.sasl },
  body: JuteReader,
): void {
  const { identity, frames, meter } = client;
  const tenantCount = identity.tenants.length;
  const finish = (answer: AuthReply | null): void => {
    if (identity.tenants.length > tenantCount) meter.recount();
    reportLogin(client, reports, answer);
    if (answer === null || answer.isWithheld) client.destroy();
    else sendAnswer(client, xid, answer);
    if (answer?.isLast === false) reports.tenants?.identified(client);
  };
  frames.after(identity.answer(type, body), (answer) => {
    if (answer === null || !("decide" in answer)) finish(answer);
    else if (reports.tenants === undefined) finish(answer.decide(true));
    else reports.tenants.afterFile(client, (hasQuorum) => finish(answer.decide(hasQuorum)));
  });
}

/** Reports a request that was refused because the client has not logged in. */
export function reportMissingLogin(
  client: Client,
  { metrics, audit }: Reports,
  type: number,
  body: JuteReader,
): void {
  audit?.loginRefused("client", client, NO_LOGIN);
  if (isProbe(type, body)) return;
  const lacksToken = client.identity.refusalError !== ErrorCode.sessionClosedRequireSaslAuth;
  metrics.noteRejection(lacksToken ? "jwt" : "auth", client.remoteAddress);
}

/** @param answer null if the client has named another ensemble. */
function reportLogin(client: Client, { metrics, audit }: Reports, answer: AuthReply | null): void {
  const refusal = answer === null ? OTHER_ENSEMBLE : answer.refusal;
  if (answer?.isLast !== false) {
    const reason = NAMED_SCHEMES.find((scheme) => scheme === refusal?.scheme) ?? "auth";
    metrics.authFailures += 1;
    metrics.noteRejection(reason, client.remoteAddress);
  }
  if (refusal !== undefined) audit?.loginRefused("client", client, refusal);
}

function sendAnswer(client: Client, xid: number, { err, token, isLast }: AuthReply): void {
  const { replies } = client;
  const frame = replies.begin(xid, 0n, err);
  if (token !== undefined) replies.out.writeBuffer(token);
  client.markDirty();
  replies.end(frame);
  if (isLast) client.end();
}

/** Health checks such as `status` close their session at once, or read the members unwatched. */
function isProbe(type: number, body: JuteReader): boolean {
  if (type !== OpCode.getData) return type === OpCode.closeSession;
  return pathOfRequest(type, body) === CONFIG_PATH && body.remaining > 0 && !body.readBool();
}
