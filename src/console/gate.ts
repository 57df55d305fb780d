/** Decides who may see which ensemble. */
import { createHash, timingSafeEqual } from "node:crypto";
import type { Caller } from "./api/session.ts";
import { ConsoleError } from "./console-error.ts";
import type { Site } from "./site.ts";

export interface Gate {
  /** Tells the login page where a token comes from. */
  readonly hint: string;
  /** @throws ConsoleError `notLoggedIn` for a token that proves nobody. */
  check(token: string): Promise<void>;
  /**
   * Is asked at each call, and now and then during a stream.
   *
   * @param key - `namespace/name` from the address of the page; null if it names no ensemble.
   * @throws ConsoleError `notLoggedIn`, `notAllowed` or `notFound`.
   */
  admit(token: string, key: string | null): Promise<Admission>;
}

export interface Admission {
  readonly caller: Caller;
  readonly site: Site;
}

/** Returns the gate to one ensemble for those who know the token. */
export function createTokenGate(token: string, admission: Admission): Gate {
  const digestOf = (text: string): Buffer => createHash("sha256").update(text).digest();
  const check = async (given: string): Promise<void> => {
    if (timingSafeEqual(digestOf(given), digestOf(token))) return;
    throw new ConsoleError("notLoggedIn", "This is not the token of the running console");
  };
  return {
    hint: "Open the address that the console printed at its start, or paste its token.",
    check,
    async admit(given, key) {
      await check(given);
      if (key === null) return admission;
      throw new ConsoleError("notFound", `This console shows only ${admission.site.options.name}`);
    },
  };
}
