/** Runs a console behind any gate until it is stopped. */
import { errnoOf, wrongValue, EnsembleError, isWildcard, formatHost } from "../../base/index.ts";
import type { Logger } from "../../base/index.ts";
import { startConsole, type Caller, type Authorizer, type Relay } from "../../console/index.ts";
import { readPort } from "../shared/option-values.ts";
import { CONSOLE_PORT, type ConsoleDeps, type ServingFlags } from "./console-options.ts";

export interface Serving {
  readonly gate: Authorizer | Relay;
  readonly logger: Logger;
  /** Gets the address of the page, once it can be opened. */
  readonly onListening: (url: URL) => void;
}

export async function serveConsole(
  { gate, logger, onListening }: Serving,
  flags: ServingFlags,
  deps: ConsoleDeps,
): Promise<void> {
  const stopped = new Promise<void>((resolve) => deps.onStopSignal(resolve));
  const { host = "127.0.0.1" } = flags;
  const publicUrls = (flags.publicUrl ?? []).map(readPublicUrl);
  const port = flags.port === undefined ? CONSOLE_PORT : readPort("--port", flags.port);
  const page = await deps.readConsolePage();
  const options = { host, publicUrls, gate, page, logger, clock: deps.clock };
  const running = await startConsole({ ...options, port }).catch(async (cause: unknown) => {
    const isTaken = errnoOf(cause) === "EADDRINUSE";
    if (isTaken && flags.port === undefined) return startConsole({ ...options, port: 0 });
    const reason = isTaken ? "the port is in use; choose another with --port" : cause;
    const message = `Cannot listen on port ${port} of ${host}: ${String(reason)}`;
    throw new EnsembleError("refused", message, { cause });
  });
  onListening(publicUrls[0] ?? new URL(`http://${reachable(host)}:${running.port}/`));
  await stopped;
  await running.close();
}

/** Returns the permissions that the flags deny to all users. */
export function deniedByFlags({ readOnly, values }: ServingFlags): Caller["lacks"] {
  const noValues = "This console was started with --no-values";
  if (!values) return { read: noValues, edit: noValues };
  return readOnly === true ? { edit: "This console was started with --read-only" } : {};
}

function reachable(host: string): string {
  return host === "" || isWildcard(host) ? "127.0.0.1" : formatHost(host);
}

function readPublicUrl(text: string): URL {
  const url = URL.parse(text);
  if (url !== null && /^https?:$/u.test(url.protocol) && url.href === `${url.origin}/`) return url;
  throw wrongValue("--public-url", text, "an address without a path: https://console.example.org");
}
