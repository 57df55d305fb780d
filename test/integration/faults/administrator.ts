/**
 * An administrator who changes the members and the leader during a run, and makes all servers
 * voters again afterwards. A request may be refused or get no answer: the administrator counts the
 * outcomes. It never asks for fewer voters than a majority of all servers.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { EnsembleClient, ZkError, fixedSession } from "../../../src/client/index.ts";
import type { EnsembleConfig, MembershipChange } from "../../../src/client/index.ts";
import { askAdmin } from "../../support/clients/admin-client.ts";
import type { TestEnsemble } from "../../support/ensemble/test-ensemble.ts";

export const SUPER_LOGIN = "super:test";
const userDigest = "super:D/InIHSb7yEEbrWz8b9l71RjZJU=";

/** Settings with which the servers let the administrator do all this. */
export const administratorConfig = {
  "DigestAuthenticationProvider.superDigest": userDigest,
  standaloneEnabled: false,
};

export const asAdministrator = { auth: [{ scheme: "digest", auth: SUPER_LOGIN }] };

const SESSION_TIMEOUT_MS = 4000;
/** Milliseconds to wait for the answer to one request, which may never come. */
const ANSWER_TIMEOUT_MS = 5000;
const RETRY_MS = 200;

/** A change of the members. */
export type WantedChange =
  /** The only members after the change. */
  | { readonly members: readonly number[] }
  | { readonly removed: number }
  | { readonly observer: number };

export class Administrator {
  readonly #ensemble: TestEnsemble;
  /** The outcomes of its requests, with counts. */
  readonly outcomes = new Map<string, number>();

  constructor(ensemble: TestEnsemble) {
    this.#ensemble = ensemble;
  }

  /** Requests a change once. It is refused if the members have changed since they were read. */
  async change(wanted: WantedChange): Promise<void> {
    const outcome = await this.#whenAnswered(async (client) => {
      const before = await configInForce(client);
      const left = votersIn(before).filter((id) => isVoterStill(id, wanted));
      if (left.length * 2 <= this.#ensemble.ids.length) return "too few would be left";
      await reconfigure(client, this.#requestFor(wanted), before);
      return "done";
    });
    this.#count(`change of members: ${outcome}`);
  }

  /**
   * Makes all servers voters again, with as many attempts as it takes.
   *
   * @throws Error with the last outcome if they are not all voters after `timeoutMs`.
   */
  async restoreMembers(timeoutMs: number): Promise<void> {
    const { ids } = this.#ensemble;
    const deadlineMs = performance.now() + timeoutMs;
    for (;;) {
      const outcome = await this.#whenAnswered(async (client) => {
        const before = await configInForce(client);
        const voters = votersIn(before);
        const missing = ids.filter((id) => !voters.includes(id));
        if (missing.length === 0) return "whole";
        const add = missing.map((id) => this.#ensemble.serverLine(id, "participant"));
        await reconfigure(client, { add }, before);
        return "done";
      });
      if (outcome === "whole") return;
      this.#count(`members made whole: ${outcome}`);
      if (performance.now() > deadlineMs) {
        throw new Error(`The members are not whole again after ${timeoutMs} ms: ${outcome}`);
      }
      await sleep(RETRY_MS);
    }
  }

  /** Asks the leader to hand over to `target`, or to any server if that is undefined. */
  async handOver(leader: number, target: number | undefined): Promise<void> {
    const query = target === undefined ? "" : `?target=${target}`;
    const headers = { Authorization: `digest ${SUPER_LOGIN}` };
    const { host, ports } = this.#ensemble.member(leader);
    let outcome: string;
    try {
      const { statusCode, body } = await askAdmin(
        ports.admin,
        `/commands/transfer_leadership${query}`,
        { method: "POST", headers, host },
      );
      const { reason } = JSON.parse(body.toString()) as { reason?: string };
      outcome = statusCode === 200 ? "done" : (reason ?? String(statusCode));
    } catch {
      outcome = "no answer";
    }
    this.#count(`hand-over: ${outcome}`);
  }

  #requestFor(wanted: WantedChange): MembershipChange {
    if ("removed" in wanted) return { remove: [wanted.removed] };
    if ("observer" in wanted)
      return { add: [this.#ensemble.serverLine(wanted.observer, "observer")] };
    return { members: wanted.members.map((id) => this.#ensemble.serverLine(id, "participant")) };
  }

  /** Runs `work` with a client of its own; returns its outcome, or the code of its error. */
  async #whenAnswered(work: (client: EnsembleClient) => Promise<string>): Promise<string> {
    const options = {
      sessionTimeoutMs: SESSION_TIMEOUT_MS,
      ...asAdministrator,
    };
    const client = new EnsembleClient(this.#ensemble.connectString(), {
      ...fixedSession,
      ...options,
    });
    try {
      return await work(client);
    } catch (error) {
      if (error instanceof ZkError) return error.code;
      if ((error as Error).name === "TimeoutError") return "no answer";
      throw error;
    } finally {
      await client.close();
    }
  }

  #count(outcome: string): void {
    this.outcomes.set(outcome, (this.outcomes.get(outcome) ?? 0) + 1);
  }
}

async function configInForce(client: EnsembleClient): Promise<EnsembleConfig> {
  await client.sync("/", { signal: AbortSignal.timeout(ANSWER_TIMEOUT_MS) });
  return client.getConfig({ signal: AbortSignal.timeout(ANSWER_TIMEOUT_MS) });
}

async function reconfigure(
  client: EnsembleClient,
  change: MembershipChange,
  { version }: EnsembleConfig,
): Promise<void> {
  const signal = AbortSignal.timeout(ANSWER_TIMEOUT_MS);
  await client.reconfigure(change, { fromVersion: version, signal });
}

function votersIn({ text }: EnsembleConfig): number[] {
  return [...text.matchAll(/^server\.(\d+)=.*:participant/gmu)].map(([, id]) => Number(id));
}

function isVoterStill(id: number, wanted: WantedChange): boolean {
  if ("members" in wanted) return wanted.members.includes(id);
  return id !== ("removed" in wanted ? wanted.removed : wanted.observer);
}
