/**
 * A port that could not be opened: which one, where, and why. There is one class for all ports,
 * because the operator's remedy is the same.
 */
import { formatAddress } from "../../base/index.ts";

export class ListenError extends Error {
  override readonly name = "ListenError";
  /** The system's code, such as EADDRINUSE. */
  readonly code: string;
  /** The reason, without the address. */
  readonly reason: string;

  constructor(
    what: string,
    { host, port }: { readonly host: string; readonly port: number },
    cause: NodeJS.ErrnoException,
  ) {
    const reason = describe(cause, host);
    const where = formatAddress({ host, port });
    super(`Cannot listen for ${what} connections at ${where}: ${reason}`, { cause });
    this.code = cause.code ?? "UNKNOWN";
    this.reason = reason;
  }
}

function describe({ code, message }: NodeJS.ErrnoException, host: string): string {
  switch (code) {
    case "EADDRINUSE":
      return "the port is in use by another process";
    case "EADDRNOTAVAIL":
      return "no local network interface has this address";
    case "ENOTFOUND":
    case "EAI_AGAIN":
      return `the name '${host}' cannot be resolved (${code})`;
    default:
      return message;
  }
}
