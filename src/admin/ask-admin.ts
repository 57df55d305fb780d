/**
 * Runs a command of a server's admin server, Ensemble's or ZooKeeper's. The time and the size of
 * the answer are limited, because anything may listen at an address. Nothing here throws.
 * `fetch()` is not used, because it costs a process some 40 MB, and follows redirects.
 */
import { safeParse } from "valibot";
import { request as send } from "node:http";
import { request as sendSecurely } from "node:https";
import { checkServerIdentity, type PeerCertificate } from "node:tls";
import { isLoopback, isRecord } from "../base/index.ts";
import { ANSWER_BYTES_MAX } from "../system/index.ts";
import { matchEnsemble } from "../wire/index.ts";
import { ADMIN_COMMANDS, type AdminName, type AdminAnswer } from "./commands.ts";
import { RESPONSE_TIMEOUT_MS, failure, failureOfError, failureOfTimeout } from "./member.ts";
import type { AdminAddress, AdminBody, Answer, AskOptions, Member } from "./member.ts";
import type { ServerReport } from "./parse-words.ts";
import { describeOldRelease, stepForOldRelease } from "./versions.ts";

export interface AdminOptions extends AskOptions {
  /** @default GET */
  readonly method?: "GET" | "POST";
  /** Whether `login` must be accepted. @default true for POST */
  readonly needsLogin?: boolean;
  /** The header of one known login, such as `digest user:password`. */
  readonly authorization?: string | undefined;
  readonly parameters?: Readonly<Record<string, string>>;
  /** Sent as JSON. */
  readonly body?: AdminBody | undefined;
  /** @default 32 MiB */
  readonly bytesMax?: number;
  readonly signal?: AbortSignal;
}

interface Page {
  readonly status: number;
  readonly body: unknown;
}

/** ZooKeeper has no code for these cases, only these words. */
const NOT_SERVING = "not currently serving";
const TLS_STORES_HINT = "admin HTTPS uses the ssl.quorum stores, not the client stores";

/**
 * Returns the admin port of a member: the given one, or else the one in its report. By default it
 * listens on loopback, and so is not at the member's address.
 */
export function adminOf(
  member: Member,
  report: ServerReport,
  options: AskOptions = {},
): AdminAddress | null {
  const found = nameAdmin(member, report, options);
  const { localAdminHost: host, adminPath: commandUrl } = report;
  const named = found === null || commandUrl === null ? found : { ...found, commandUrl };
  if (named === null || host === null || named.host !== member.address?.host) return named;
  if (member.admin !== undefined && isLoopback(named.host)) return named;
  const check = (_host: string, certificate: PeerCertificate): Error | undefined =>
    checkServerIdentity(named.tls?.servername ?? named.host, certificate);
  return { ...named, host, tls: named.tls && { checkServerIdentity: check, ...named.tls } };
}

function nameAdmin(
  { admin, address, tls: ownTls }: Member,
  report: ServerReport,
  { tls }: AskOptions,
): AdminAddress | null {
  const { adminPort, isAdminSecure, needsAdminTls } = report;
  const secure = isAdminSecure ? (ownTls ?? tls ?? {}) : undefined;
  if (admin !== undefined) return needsAdminTls ? { ...admin, tls: admin.tls ?? secure } : admin;
  if (address === null || adminPort === null) return null;
  return { host: address.host, port: adminPort, tls: secure, reportedBy: report };
}

/** Behind a tunnel or a published port, the reported number may lead to another server. */
async function confirmPort(
  { reportedBy: named, ...admin }: AdminAddress,
  { timeoutMs }: AdminOptions,
): Promise<Answer<unknown> | null> {
  if (named === undefined || (named.ensembleId ?? named.historyId) === null) return null;
  // No credentials go to a port before it is confirmed.
  const state = await askCommand(admin, "member_state", { timeoutMs });
  if (!state.ok) return state;
  const idOf = (key: string) => (typeof state.value[key] === "string" ? state.value[key] : null);
  const found = { ensembleId: idOf("ensemble_id"), historyId: idOf("history_id") };
  const hasId = named.id === null || named.id === state.value["server_id"];
  if (hasId && matchEnsemble(named, found) === "same") return state;
  return failure("badAnswer", "the port belongs to another server");
}

/** Runs a command. An answer with an `error`, or of another form, is a failure. */
export async function askAdmin<Name extends AdminName>(
  admin: AdminAddress,
  name: Name,
  options: AdminOptions = {},
): Promise<Answer<AdminAnswer<Name>>> {
  const answer = await askCommand(admin, name, options);
  return answer.ok ? readAnswer(name, answer.value, admin.reportedBy) : answer;
}

/** Checks the fields of a command's answer. The server's report may explain a mismatch. */
export function readAnswer<Name extends AdminName>(
  name: Name,
  body: unknown,
  report?: ServerReport,
): Answer<AdminAnswer<Name>> {
  const parsed = safeParse(ADMIN_COMMANDS[name], body);
  if (parsed.success) return { ok: true, value: parsed.output };
  const old = describeOldRelease(report?.version ?? null);
  const cause = old === null ? "" : `: the server ${old}; ${stepForOldRelease("it")}`;
  return failure("badAnswer", `unexpected response format${cause}`);
}

/** Runs a command, and leaves the fields of its answer unchecked. */
export async function askCommand(
  admin: AdminAddress,
  name: AdminName,
  { login, ...options }: AdminOptions,
): Promise<Answer<AdminBody>> {
  if (login !== undefined) {
    const { method, needsLogin = method === "POST" } = options;
    const ask = (at: AdminAddress, authorization?: string) =>
      askCommand(at, name, { ...options, authorization });
    return needsLogin ? login.try(admin, ask) : login.reveal(admin, ask);
  }
  const confirmed = await confirmPort(admin, options);
  if (confirmed?.ok === false) return confirmed;
  const query = new URLSearchParams(options.parameters).toString();
  const { commandUrl = "/commands" } = admin;
  const path = `${commandUrl}/${name.split("?", 1).join()}${query === "" ? "" : `?${query}`}`;
  const answer = await askPage(admin, path, options);
  if (!answer.ok) {
    const mayBeTrust = admin.tls !== undefined && ["tlsFailed", "closed"].includes(answer.code);
    return mayBeTrust ? { ...answer, message: `${answer.message}; ${TLS_STORES_HINT}` } : answer;
  }
  const { status, body } = answer.value;
  const error = isRecord(body) && typeof body["error"] === "string" ? body["error"] : null;
  if (status === 401 || status === 403) {
    const reason = isRecord(body) && typeof body["reason"] === "string" ? body["reason"] : error;
    return failure("notAllowed", `HTTP status ${status}${reason === null ? "" : `: ${reason}`}`);
  }
  if (!isRecord(body) || !("command" in body && "error" in body)) {
    const hint = status === 404 ? `; expected admin.commandURL=${commandUrl}` : "";
    return failure("badAnswer", `not an admin server response (HTTP status ${status})${hint}`);
  }
  if (error === null) return { ok: true, value: body };
  const failed = failure(error.includes(NOT_SERVING) ? "notServing" : "badAnswer", error);
  if (status === 200) return failed;
  return {
    ...failed,
    status,
    ...(typeof body["reason"] === "string" && { reason: body["reason"] }),
  };
}

/** Returns any page of the admin server as JSON. The body is null if it is something else. */
export function askPage(
  { host, port, tls }: AdminAddress,
  path: string,
  options: AdminOptions,
): Promise<Answer<Page>> {
  const { timeoutMs = RESPONSE_TIMEOUT_MS, bytesMax = ANSWER_BYTES_MAX, authorization } = options;
  return new Promise((resolve) => {
    const headers = authorization === undefined ? {} : { authorization };
    const { method = "GET", signal } = options;
    const target = { ...tls, host, port, method, path, headers, signal, agent: false };
    const request = tls === undefined ? send(target) : sendSecurely(target);
    request.end(options.body && JSON.stringify(options.body));
    let isConnected = false;
    const finish = (answer: Answer<Page>): void => {
      clearTimeout(timer);
      request.destroy();
      resolve(answer);
    };
    const fail = (error: Error): void => finish(failureOfError(error, isConnected));
    const timer = setTimeout(() => finish(failureOfTimeout(isConnected, timeoutMs)), timeoutMs);
    request.on("socket", (socket) => socket.once("connect", () => (isConnected = true)));
    request.on("error", fail).on("response", (response) => {
      const chunks: Buffer[] = [];
      response.on("error", fail).on("data", (chunk: Buffer) => {
        chunks.push(chunk);
        if (response.socket.bytesRead <= bytesMax) return;
        finish(failure("badAnswer", "response too large"));
      });
      response.on("end", () => {
        const body = parseWithBigints(Buffer.concat(chunks).toString());
        finish({ ok: true, value: { status: response.statusCode ?? 0, body } });
      });
    });
  });
}

/** Whole numbers that JavaScript would round, such as session ids, become bigints. */
function parseWithBigints(text: string): unknown {
  try {
    // A reviver makes parsing several times slower, and shorter numbers are safe.
    if (!/\d{16}/u.test(text)) return JSON.parse(text);
    return JSON.parse(text, (_key, value: unknown, context?: { source?: string }) => {
      const isRounded = typeof value === "number" && !Number.isSafeInteger(value);
      const source = context?.source ?? "";
      return isRounded && /^-?\d+$/u.test(source) ? BigInt(source) : value;
    });
  } catch {
    return null;
  }
}
