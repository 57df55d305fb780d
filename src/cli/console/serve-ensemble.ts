/** Runs the console of one ensemble for one user, who gets a token. */
import { randomBytes } from "node:crypto";
import { EnsembleError } from "../../base/index.ts";
import { createTokenAuthorizer, type Caller, type EnsembleContext } from "../../console/index.ts";
import { readUserText } from "../../system/files/index.ts";
import type { ConsoleDeps, ConsoleFlags, ServingFlags } from "./console-options.ts";
import { deniedByFlags, serveConsole } from "./serve-console.ts";

const TOKEN_LENGTH_MIN = 16;

interface Served {
  readonly ensemble: EnsembleContext;
  readonly caller: Caller;
  /** @default the one in the file, or a new one */
  readonly token?: string;
}

export async function serveEnsemble(
  { ensemble, caller, token: given }: Served,
  flags: ServingFlags & Pick<ConsoleFlags, "loginTokenFile">,
  deps: ConsoleDeps,
): Promise<void> {
  const file = flags.loginTokenFile;
  const token =
    file === undefined ? (given ?? randomBytes(24).toString("base64url")) : readToken(file);
  const lacks = { ...caller.lacks, ...deniedByFlags(flags) };
  const gate = createTokenAuthorizer(token, { ensemble, caller: { ...caller, lacks } });
  const logger = await deps.createLogger({ file: null, level: "info" });
  const onListening = ({ href }: URL): void => {
    // Browsers do not send a fragment, so the token is in no log of a proxy.
    deps.stdout.write(`Console: ${href}${file === undefined ? `#token=${token}` : ""}\n`);
  };
  try {
    await serveConsole({ gate, logger, onListening }, flags, deps);
  } finally {
    await ensemble.release();
  }
}

function readToken(file: string): string {
  const token = readUserText(file).trim();
  if (token.length >= TOKEN_LENGTH_MIN && /^[!-~]+$/u.test(token)) return token;
  const expected = `one word of at least ${TOKEN_LENGTH_MIN} ASCII characters`;
  throw new EnsembleError("usage", `--login-token-file is '${file}': expected ${expected} in it`);
}
