/** The connection to S3, or to a store with the same protocol. */
import { createHash } from "node:crypto";
import { S3Client, type S3ClientConfig } from "@aws-sdk/client-s3";
import { messageOf } from "../../base/index.ts";
import { BackupError } from "../backup-error.ts";
import { TokenError, UNCONFIRMED, statusOf } from "./bucket-errors.ts";
import type { Failures, RetryPolicy } from "./bucket-retry-policy.ts";
import { credentialsFile, type S3Settings } from "./s3-settings.ts";
import type { BucketTransport } from "./bucket-transport.ts";

type RetryStrategy = Extract<S3ClientConfig["retryStrategy"], { recordSuccess: unknown }>;
type RetryToken = Parameters<RetryStrategy["recordSuccess"]>[0];

/** Credentials come from where the SDK looks for them: the environment, files, or the pod. */
export function createS3Client(
  { region, endpoint, pathStyle }: S3Settings,
  transport: BucketTransport,
  retryPolicy: RetryPolicy,
): S3Client {
  const client = new S3Client({
    ...(region === undefined ? {} : { region }),
    ...(endpoint === undefined ? {} : { endpoint }),
    ...(endpoint === undefined || isAws(endpoint) ? {} : fewChecksums),
    forcePathStyle: pathStyle,
    followRegionRedirects: true,
    // Some proxies never send "100 Continue", and the SDK would wait past the idle timeout.
    expectContinueHeader: false,
    // The credential providers get this option, and then reread the profile at each refresh.
    ...{ ignoreCache: true },
    requestHandler: transport,
    retryStrategy: strategyOf(retryPolicy),
  });
  client.middlewareStack.add(
    (next) => (args) => {
      // After an empty reply to the start of an upload, a part would be stored as the object.
      if ("UploadId" in args.input && args.input.UploadId === undefined)
        throw new Error(UNCONFIRMED);
      return withKeyRotation(client, () => next({ ...args, input: withMd5(args.input) }));
    },
    { step: "initialize" },
  );
  return client;
}

/** Retries a rejected request if its key was rotated. The SDK refreshes only keys that expire. */
async function withKeyRotation<T>({ config }: S3Client, send: () => Promise<T>): Promise<T> {
  const used = await config.credentials().catch((error: unknown) => {
    const isRefused = error instanceof BackupError || (statusOf(error) ?? 500) < 500;
    if (isRefused) throw error;
    if (!messageOf(error).endsWith("from any providers")) throw new TokenError(error);
    const keys = "aws_access_key_id and aws_secret_access_key";
    const places = `in the environment or in ${credentialsFile()}`;
    throw new TokenError(`${messageOf(error)}: expected a role, or ${keys} ${places}`);
  });
  return send().catch(async (error: unknown) => {
    // The response to HEAD has a status, but no error code.
    if (used.expiration !== undefined || ![400, 403].includes(statusOf(error) ?? 0)) throw error;
    const current = await config.credentials({ forceRefresh: true }).catch(() => used);
    if (current.secretAccessKey === used.secretAccessKey) throw error;
    return send();
  });
}

/** Other stores than AWS's do not know all checksums that the SDK adds by itself. */
const fewChecksums = {
  requestChecksumCalculation: "WHEN_REQUIRED",
  responseChecksumValidation: "WHEN_REQUIRED",
} as const;

function isAws(endpoint: string): boolean {
  return /\.amazonaws\.com(\.cn)?$/u.test(URL.parse(endpoint)?.hostname ?? "");
}

/** Every store knows this checksum of an object or a part, and Object Lock demands one. */
function withMd5<Input extends object>(input: Input): Input {
  const body = "Body" in input ? input.Body : undefined;
  if (typeof body !== "string" && !(body instanceof Uint8Array)) return input;
  return { ...input, ContentMD5: createHash("md5").update(body).digest("base64") };
}

/** The SDK repeats each request by this strategy, also the parts of an upload. */
function strategyOf(retryPolicy: RetryPolicy): RetryStrategy {
  const earlier = new WeakMap<RetryToken, Failures>();
  const tokenOf = (count: number): RetryToken => ({
    getRetryCount: () => count,
    getRetryDelay: () => 0,
  });
  return {
    acquireInitialRetryToken: () => Promise.resolve(tokenOf(0)),
    refreshRetryTokenForRetry: async (token, { error, errorType, retryAfterHint }) => {
      const failures = await retryPolicy.wait(error, earlier.get(token) ?? null, {
        isRetriable: errorType === "TRANSIENT" || errorType === "THROTTLING",
        pauseMs: retryAfterHint === undefined ? 0 : retryAfterHint.getTime() - Date.now(),
      });
      // The SDK then throws the error of the request.
      if (failures === null) throw new Error("Retries exhausted");
      const next = tokenOf(failures.count);
      earlier.set(next, failures);
      return next;
    },
    recordSuccess: () => retryPolicy.noteSuccess(),
  };
}
