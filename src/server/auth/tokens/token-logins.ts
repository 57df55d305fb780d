/** JWT authentication: combines the issuer's keys with the verifier, and logs failures. */
import type { Clock, Logger } from "../../../base/index.ts";
import type { TokenSettings } from "../../../config/index.ts";
import { RateLimitedLog } from "../../limits/index.ts";
import { IssuerKeys } from "./issuer-keys.ts";
import { checkKeyFiles, loadKeys } from "./load-keys.ts";
import { TokenVerifier, type TokenVerdict } from "./token-verifier.ts";

/** Key reload intervals. A revoked key is still accepted for this long. */
const INTERVALS_MS = { text: 3_600_000, file: 2000, url: 60_000 };

export class TokenLogins {
  readonly keys: IssuerKeys;
  readonly #verifier: TokenVerifier;
  readonly #log: RateLimitedLog;

  private constructor(settings: TokenSettings, clock: Clock, logger: Logger) {
    const { source } = settings;
    const intervalMs = INTERVALS_MS[source.kind];
    this.keys = new IssuerKeys({ load: (signal) => loadKeys(source, signal), intervalMs, logger });
    this.#verifier = new TokenVerifier(settings, this.keys, clock);
    this.#log = new RateLimitedLog(logger, clock);
  }

  /** Does not ask the issuer, so a server starts without it. @throws ConfigError */
  static async open(settings: TokenSettings, clock: Clock, logger: Logger): Promise<TokenLogins> {
    await checkKeyFiles(settings.source);
    return new TokenLogins(settings, clock, logger);
  }

  /** Never rejects, and keeps no view of `token`. */
  async verify(token: Buffer, remote: string): Promise<TokenVerdict> {
    const verdict = await this.#verifier.verify(token);
    if (verdict.kind !== "valid") {
      const { kind, reason } = verdict;
      const message = kind === "invalid" ? "Refusing a token" : "Skipping a token";
      this.#log.warn(message, { remote, reason }, reason);
    }
    return verdict;
  }
}
