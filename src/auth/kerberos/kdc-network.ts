/** Sends a request to the KDCs of a realm over TCP (RFC 4120 §7.2.2), until one of them answers. */
import { createConnection } from "node:net";
import { errnoOf } from "../../base/index.ts";
import { DerValue } from "./der-reader.ts";
import { KerberosError } from "./kerberos-error.ts";
import { parseKdc, type KdcAddress } from "./krb5-lines.ts";
import { Message } from "./records.ts";

const ANSWER_BYTES_MAX = 1024 * 1024;
const ANSWER_TIMEOUT_MS = 10_000;
/** After this time without an answer, the next KDC is asked as well. */
const HEDGE_DELAY_MS = 500;
/** The error of a KDC that runs, but cannot reach its database. */
const UNAVAILABLE = 29;

/**
 * Returns the first answer, which may be a refusal.
 *
 * @param kdcs - one or more of `host[:port]`, in the order of preference.
 * @throws KerberosError, a temporary one when no KDC answers.
 */
export async function askKdcs(
  kdcs: readonly string[],
  request: Buffer,
  signal: AbortSignal,
): Promise<DerValue> {
  const waiting = kdcs.map(parseAddress);
  const { promise, resolve, reject } = Promise.withResolvers<DerValue>();
  const failures: string[] = [];
  const over = new AbortController();
  const giveUp = (reason: string): void => reject(new KerberosError(reason, { isTemporary: true }));
  const cancel = (): void => giveUp("the request to the KDC was cancelled");
  const askNext = (): void => {
    const kdc = waiting.shift();
    if (kdc === undefined || over.signal.aborted) return;
    askOne(kdc, request, over.signal).then(resolve, (error: unknown) => {
      const reason = error instanceof KerberosError ? error.message : String(errnoOf(error));
      failures.push(`${kdc.text} (${reason})`);
      if (failures.length < kdcs.length) askNext();
      else giveUp(`no KDC is reachable: ${failures.join(", ")}`);
    });
  };
  const timer = setInterval(askNext, HEDGE_DELAY_MS);
  signal.addEventListener("abort", cancel);
  if (signal.aborted) cancel();
  else askNext();
  try {
    return await promise;
  } finally {
    signal.removeEventListener("abort", cancel);
    clearInterval(timer);
    over.abort();
  }
}

async function askOne(kdc: KdcAddress, request: Buffer, signal: AbortSignal): Promise<DerValue> {
  const socket = createConnection({ host: kdc.host, port: kdc.port, signal });
  const timer = setTimeout(() => {
    socket.destroy(new KerberosError(`timed out after ${ANSWER_TIMEOUT_MS} ms`));
  }, ANSWER_TIMEOUT_MS);
  const framed = Buffer.concat([Buffer.alloc(4), request]);
  framed.writeUInt32BE(request.length);
  socket.write(framed);
  try {
    let bytes = Buffer.alloc(0);
    for await (const chunk of socket as AsyncIterable<Buffer>) {
      bytes = Buffer.concat([bytes, chunk]);
      if (bytes.length < 4) continue;
      const length = bytes.readUInt32BE();
      if (length > ANSWER_BYTES_MAX) throw new KerberosError("not a Kerberos response");
      if (bytes.length >= 4 + length) return readAnswer(bytes.subarray(4));
    }
    throw new KerberosError("it closed the connection");
  } finally {
    clearTimeout(timer);
  }
}

function readAnswer(bytes: Buffer): DerValue {
  const answer = new DerValue(bytes);
  if (errorCodeOf(answer) === UNAVAILABLE) throw new KerberosError("service unavailable");
  return answer;
}

/** Returns the code of a refusal, or null for any other answer. */
export function errorCodeOf(answer: DerValue): number | null {
  return answer.isMessage(Message.error) ? answer.message(Message.error).field(6).integer() : null;
}

function parseAddress(text: string): KdcAddress {
  const address = parseKdc(text);
  if (address === null) throw new KerberosError(`expected a KDC as host[:port], found '${text}'`);
  return address;
}
