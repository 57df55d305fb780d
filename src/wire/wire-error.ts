/**
 * The only error that decoding untrusted bytes may throw. It describes what is wrong with the
 * bytes. The owner of the connection or file adds where they came from, and closes it.
 */
import { CodedError } from "../base/index.ts";

/** Reasons why bytes could not be decoded. */
export type WireErrorCode =
  | "truncated"
  | "bad-length"
  | "bad-value"
  | "unknown-type"
  | "trailing-bytes";

/** Thrown if bytes from a peer, a client or a file do not follow the format. */
export class WireError extends CodedError<WireErrorCode> {
  override readonly name = "WireError";
}
