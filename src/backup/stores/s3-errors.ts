/** Reads the errors of requests to S3. */
import { errnoOf } from "../../base/index.ts";

/** Returns the HTTP status of a refused request; undefined if there was no response. */
export function statusOf(error: unknown): number | undefined {
  if (!(error instanceof Error)) return undefined;
  // The page of a proxy or a load balancer is no error of S3, and has a status too.
  return (error as { $metadata?: { httpStatusCode?: number } }).$metadata?.httpStatusCode;
}

/** Describes in one line why a request has failed. */
export function describeS3Error(error: unknown): string {
  // A host with several addresses has one error for each.
  if (error instanceof AggregateError) return error.errors.map(describeS3Error).join(", ");
  if (!(error instanceof Error)) return String(error);
  // Node.js names a proxy with its password.
  const [message = ""] = error.message.replaceAll(/\/\/[^\s/@]*@/gu, "//").split("\n");
  const status = statusOf(error);
  if (status !== undefined) return `HTTP ${status} ${error.name}: ${message}`;
  if (!/SELF_SIGNED|^UNABLE_TO_(?:VERIFY|GET_ISSUER)/u.test(errnoOf(error) ?? "")) return message;
  return `${message.split(";")[0]}. For a private CA, set AWS_CA_BUNDLE to its certificate file`;
}
