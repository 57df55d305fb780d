/** The errors of requests to object stores. */
import { errnoOf, hideSecrets, messageOf } from "../../base/index.ts";

export interface ResponseHead {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
}

/** A refusal by GCS or Azure. As in the S3 SDK, its name is the service's error code. */
export class ResponseError extends Error {
  readonly status: number;
  /** How long the store has asked to wait. */
  readonly pauseMs: number;

  constructor({ status, headers }: ResponseHead, code: string | undefined, message: string) {
    super(message.slice(0, 500));
    this.name = code ?? "Error";
    this.status = status;
    this.pauseMs = 1000 * Number(/^\d+$/u.exec(headers["retry-after"] ?? "")?.[0] ?? 0);
  }
}

export const UNCONFIRMED = "the store did not confirm the request";

/** Returns an error that is retried like a lost connection. */
export function interruption(message: string, options?: ErrorOptions): Error {
  return Object.assign(new Error(message, options), { code: "ECONNRESET" });
}

const KEY_FILE = "GOOGLE_APPLICATION_CREDENTIALS";

/** Keeps no cause: the libraries' errors contain requests, and can quote the key. */
export class TokenError extends Error {
  /** 401 for unusable credentials, or the status of a busy token service. */
  readonly status: number | undefined;

  constructor(cause: unknown) {
    const isKeyBad = cause instanceof SyntaxError || messageOf(cause).includes(KEY_FILE);
    const reason = isKeyBad
      ? `${KEY_FILE} must name a JSON key that is readable`
      : messageOf(cause);
    super(`no access token: ${hideSecrets(reason).replaceAll("\n", " ")}`);
    const { status = 0 } = Object(cause) as { status?: number };
    const isRefused = isKeyBad || /\b(?:invalid|unauthorized)_(?:grant|client)\b/u.test(reason);
    this.status = status === 429 || status >= 500 ? status : isRefused ? 401 : undefined;
  }
}

/** Whether access needs an administrator. S3 reports an offline object with 403, Azure with 409. */
export function isDenied(error: unknown): boolean {
  return statusOf(error) === 403 || /^Blob(?:Archived|BeingRehydrated)$/u.test(nameOf(error));
}

export function nameOf(error: unknown): string {
  return error instanceof Error ? error.name : "";
}

/** Returns the HTTP status of a refused request; undefined if there was no response. */
export function statusOf(error: unknown): number | undefined {
  if (!(error instanceof Error)) return undefined;
  if (error instanceof ResponseError || error instanceof TokenError) return error.status;
  // The page of a proxy or a load balancer is no error of S3, and has a status too.
  return (error as { $metadata?: { httpStatusCode?: number } }).$metadata?.httpStatusCode;
}

/** Describes in one line why a request to the store with this title has failed. */
export function describeFailure(error: unknown, title: string): string {
  // A host with several addresses has one error for each.
  if (error instanceof AggregateError)
    return error.errors.map((each) => describeFailure(each, title)).join(", ");
  if (!(error instanceof Error)) return String(error);
  // Node.js names a proxy with its password.
  const [message = ""] = error.message.replaceAll(/\/\/[^\s/@]*@/gu, "//").split("\n");
  const status = error instanceof TokenError ? undefined : statusOf(error);
  if (status !== undefined) return `HTTP ${status} ${error.name}: ${message}`;
  if (!/SELF_SIGNED|^UNABLE_TO_(?:VERIFY|GET_ISSUER)/u.test(errnoOf(error) ?? "")) return message;
  const variable = title.startsWith("s3:") ? "AWS_CA_BUNDLE" : "NODE_EXTRA_CA_CERTS";
  return `${message.split(";")[0]}. For a private CA, set ${variable} to its certificate file`;
}
