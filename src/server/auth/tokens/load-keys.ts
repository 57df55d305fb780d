/**
 * Loads the public keys of an issuer of tokens. All files are read at each call, because a kubelet
 * replaces them. No message quotes a file or an answer.
 */
import { X509Certificate } from "node:crypto";
import type { IncomingMessage } from "node:http";
import { get, type RequestOptions } from "node:https";
import type { JWK } from "jose";
import { assertDefined, errnoOf } from "../../../base/index.ts";
import { ConfigError, KEY_SET, parseKeySet } from "../../../config/index.ts";
import type { FileSetting, KeySource, KeysUrl } from "../../../config/index.ts";
import { readForeignText, readFailureReason } from "../../../system/files/index.ts";
import { readStream } from "../../../system/index.ts";

const RESPONSE_BYTES_MAX = 1024 * 1024;
const FETCH_TIMEOUT_MS = 10_000;

/** @throws ConfigError when a file cannot be used; Error when the URL gives no keys. */
export async function loadKeys(source: KeySource, stopped?: AbortSignal): Promise<JWK[]> {
  switch (source.kind) {
    case "text":
      return assertDefined(parseKeySet(source.text), "The keys in a configuration are checked");
    case "file":
      return readSetting(source.file, KEY_SET, parseKeySet);
    case "url":
      return fetchKeys(source, stopped);
  }
}

/** Checks the files of a source, and connects to nothing. @throws ConfigError */
export async function checkKeyFiles(source: KeySource): Promise<void> {
  if (source.kind === "url") requestOptionsOf(source);
  else await loadKeys(source);
}

async function fetchKeys(source: KeysUrl, stopped: AbortSignal | undefined): Promise<JWK[]> {
  const options = requestOptionsOf(source);
  stopped?.throwIfAborted();
  const request = new AbortController();
  const { signal } = request;
  const abort = (): void => request.abort();
  const timer = setTimeout(abort, FETCH_TIMEOUT_MS);
  stopped?.addEventListener("abort", abort);
  try {
    const keys = parseKeySet(await download(source.url, { ...options, signal }));
    if (keys === null) throw new Error(`expected ${KEY_SET}`);
    return keys;
  } catch (cause) {
    // The error for a host with several addresses has only a code.
    const failure = cause instanceof Error && cause.message !== "" ? cause.message : errnoOf(cause);
    const reason = signal.aborted ? `timed out after ${FETCH_TIMEOUT_MS} ms` : String(failure);
    throw new Error(`Cannot get keys from ${source.url}: ${reason}`, { cause });
  } finally {
    clearTimeout(timer);
    stopped?.removeEventListener("abort", abort);
  }
}

/** Follows no redirect: the bearer token is for this URL alone. */
async function download(url: string, options: RequestOptions): Promise<string> {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    get(url, options, resolve).on("error", reject);
  });
  if (response.statusCode !== 200) {
    response.destroy();
    throw new Error(`expected status 200, found ${String(response.statusCode)}`);
  }
  return (await readStream(response, RESPONSE_BYTES_MAX, "the response")).toString();
}

function requestOptionsOf({ caFile, bearerTokenFile }: KeysUrl): RequestOptions {
  const ca = caFile && readSetting(caFile, "PEM certificates", parseCaCertificates);
  const bearer = bearerTokenFile && readSetting(bearerTokenFile, "a token", parseBearer);
  return {
    agent: false,
    rejectUnauthorized: true,
    ...(ca !== null && { ca, allowPartialTrustChain: true }),
    ...(bearer !== null && { headers: { authorization: `Bearer ${bearer}` } }),
  };
}

function parseCaCertificates(text: string): string | null {
  try {
    new X509Certificate(text);
    return text;
  } catch {
    return null;
  }
}

function parseBearer(text: string): string | null {
  return /^[!-~]+$/u.exec(text.trim())?.[0] ?? null;
}

function readSetting<T>(
  { location, ...place }: FileSetting,
  content: string,
  parse: (text: string) => T | null,
): T {
  let text: string;
  try {
    text = readForeignText(location);
  } catch (cause) {
    const expected = `a readable file (${readFailureReason(cause)})`;
    throw new ConfigError({ ...place, expected, found: location }, { cause });
  }
  const parsed = parse(text);
  if (parsed !== null) return parsed;
  throw new ConfigError({ ...place, expected: `a file with ${content}`, found: location });
}
