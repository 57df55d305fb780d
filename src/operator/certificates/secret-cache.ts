/** Remembers the Secrets for TLS of one ensemble, so that most reconciles need not read them. */
import type { Timers } from "../../system/index.ts";
import type { Owner } from "../desired/index.ts";
import { TLS_USES, needsCertificates } from "../desired/tls.ts";
import type { ClusterReader } from "../objects/cluster-reader.ts";
import { readTlsSecrets, type TlsSecrets } from "./read-secrets.ts";

/** Cache lifetimes: after a problem, with user-provided Secrets, and with only the operator's. */
const PROBLEM_TTL_MS = 5_000;
const USER_TTL_MS = 60_000;
const OWN_TTL_MS = 3_600_000;

export interface ReadOptions {
  readonly fresh: ClusterReader;
  readonly timers: Timers;
  /** True if the operator waits for something. A lost Secret may be the reason. */
  readonly isWaiting: boolean;
}

export class SecretCache {
  #secrets: TlsSecrets | null = null;
  #spec = "";
  #readMs = -Infinity;

  /** The result of the last reading, however old it is. */
  get last(): TlsSecrets | null {
    return this.#secrets;
  }

  /** Makes the next call of `read()` ask the API server. */
  expire(): void {
    this.#readMs = -Infinity;
  }

  /** Returns null for an ensemble that neither has TLS nor will get it. @throws KubeError */
  async read(owner: Owner, { fresh, timers, isWaiting }: ReadOptions): Promise<TlsSecrets | null> {
    const { ensemble } = owner;
    if (!needsCertificates(ensemble)) return null;
    const { tls } = ensemble.spec;
    const spec = JSON.stringify(tls);
    const hasProblem = isWaiting || this.#secrets?.problems.length !== 0;
    const hasUsers = TLS_USES.some((use) => tls[use]?.secretName !== undefined);
    const ageMsMax = hasProblem ? PROBLEM_TTL_MS : hasUsers ? USER_TTL_MS : OWN_TTL_MS;
    if (spec !== this.#spec || timers.monotonicMs() - this.#readMs >= ageMsMax) {
      this.#secrets = await readTlsSecrets(fresh, owner, timers.wallMs());
      this.#spec = spec;
      this.#readMs = timers.monotonicMs();
    }
    return this.#secrets;
  }
}
