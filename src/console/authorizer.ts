/** Authenticates console users, and authorizes their access to ensembles. */
import { createHash, timingSafeEqual } from "node:crypto";
import type { Unavailable } from "./api/call.ts";
import type { Caller, EnsembleList } from "./api/session.ts";
import type { Backups } from "./backups/backups.ts";
import { ConsoleError } from "./console-error.ts";
import type { EnsembleContext } from "./ensemble-context.ts";

export interface TokenCheck {
  /** Tells the login page where a token comes from. */
  readonly hint: string;
  /** @throws ConsoleError `notLoggedIn` for an invalid token. */
  readonly check: (token: string) => Promise<void>;
}

export interface Authorizer extends TokenCheck {
  /**
   * Runs for each call, and again for each turn of its answer.
   *
   * @param key - `namespace/name` from the address of the page; null if it names no ensemble.
   * @throws ConsoleError `notLoggedIn`, `notAllowed` or `notFound`.
   */
  admit(token: string, key: string | null): Promise<Authorization>;
  /** Returns the ensembles that the caller may view. Absent for a single-ensemble console. */
  list?(token: string): Promise<EnsembleList>;
}

export interface Authorization {
  readonly caller: Caller;
  readonly ensemble: EnsembleContext;
  /** Replaces the ensemble's backups where they depend on the caller's permissions. */
  readonly findBackups?: () => Promise<Backups | Unavailable>;
}

/** Returns the check that accepts only this token. */
export function acceptToken(token: string): TokenCheck {
  const digestOf = (text: string): Buffer => createHash("sha256").update(text).digest();
  return {
    hint: "Open the URL that the console printed at startup, or paste its token.",
    async check(given) {
      if (timingSafeEqual(digestOf(given), digestOf(token))) return;
      throw new ConsoleError("notLoggedIn", "Invalid token for this console");
    },
  };
}

/** Returns the gate to one ensemble for those who know the token. */
export function createTokenAuthorizer(token: string, admission: Authorization): Authorizer {
  const { hint, check } = acceptToken(token);
  return {
    hint,
    check,
    async admit(given, key) {
      await check(given);
      if (key === null) return admission;
      throw new ConsoleError(
        "notFound",
        `This console shows only ${admission.ensemble.options.name}`,
      );
    },
  };
}
