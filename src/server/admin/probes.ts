/**
 * The probes of the admin server, for servers that run unattended:
 * - `/livez`: the event loop of the process is running.
 * - `/startupz`: the server has read its disk and has been in service once. With `?allow=loading`,
 *   it also passes during a long load or sync, which a restart would begin again.
 * - `/readyz`: the server can serve clients. Reads work, and so do writes, as far as that depends
 *   on this server.
 *
 * A probe that fails answers 503, with causes that programs can tell apart.
 */
import { describeStreak, formatAddress, formatDuration } from "../../base/index.ts";
import { REASONS } from "../../zab/index.ts";
import { findTlsWarnings } from "./commands/tls-commands.ts";
import { diskCause } from "./disk-checks.ts";
import type { Readiness, ReadinessCause } from "./readiness.ts";
import type { ServerFacts } from "./server-facts.ts";

/** Body of a probe's answer; `status` determines the HTTP status code. */
export type ProbeAnswer =
  | { readonly status: "ok" }
  | { readonly status: "no"; readonly causes: readonly ReadinessCause[] };

const recovering: ReadinessCause = {
  code: "recovering",
  message: "The server is reading its snapshot and its log",
};

const stale: ReadinessCause = {
  code: "behind",
  message: "The server lags behind the leader by more than syncLimit, and answers no clients",
};

/** A join that has not advanced for so long is not worth waiting for. */
const IDLE_MS_MAX = 5000;

const LONG_START_MS = 30_000;

export class Probes {
  readonly #facts: ServerFacts;
  readonly #readiness: Readiness;
  #hasServed = false;

  constructor(facts: ServerFacts, readiness: Readiness) {
    this.#facts = facts;
    this.#readiness = readiness;
    readiness.add(() => this.#checkService());
    readiness.add(() => this.#checkJoins());
    readiness.add(() => this.#checkMembers());
    readiness.add(() => this.#checkVolume());
    readiness.add(() => this.#checkQuorumOfDisks());
    readiness.add(() => this.#checkEnsemble());
    readiness.add(() => this.#checkDisk());
  }

  livez(): ProbeAnswer {
    return { status: "ok" };
  }

  startupz(allowsLoading: boolean): ProbeAnswer {
    if (this.#facts.mode !== null) this.#hasServed = true;
    if (this.#hasServed || (allowsLoading && this.#isStartingSlowly())) return { status: "ok" };
    const cause = this.#checkService();
    return cause === null ? { status: "ok" } : { status: "no", causes: [cause] };
  }

  /** @param excluded - codes of causes that the caller wants to ignore. */
  readyz(
    excluded: readonly string[] = [],
  ): ProbeAnswer & { readonly warnings?: readonly ReadinessCause[] } {
    const causes = this.#readiness.causes().filter(({ code }) => !excluded.includes(code));
    const answer: ProbeAnswer = causes.length === 0 ? { status: "ok" } : { status: "no", causes };
    const warnings = findTlsWarnings(this.#facts);
    return warnings.length === 0 ? answer : { ...answer, warnings };
  }

  #isStartingSlowly(): boolean {
    const { uptimeMs, parts } = this.#facts;
    if (uptimeMs < LONG_START_MS) return false;
    const peer = parts?.replica.peer;
    return peer === undefined || (peer.role !== "looking" && peer.joinIdleMs < IDLE_MS_MAX);
  }

  #checkService(): ReadinessCause | null {
    const { parts, config } = this.#facts;
    if (parts === undefined) return recovering;
    const { peer, isServing } = parts.replica;
    if (isServing) {
      if (peer.contact.isStale) return stale;
      if (peer.role !== "leading" || !config.replicated || config.leaderServes) return null;
      return {
        code: "not-accepting-clients",
        message: "The server is the leader, and does not accept clients (leaderServes=no)",
      };
    }
    if (peer.role === "looking") {
      return { code: "looking-for-leader", message: "The server is looking for a leader" };
    }
    if (!peer.isServing) {
      return {
        code: "synchronising",
        message:
          peer.role === "leading"
            ? "The server is the leader, and is waiting for a quorum to synchronise"
            : "The server is synchronising with the leader",
      };
    }
    return { code: "not-serving", message: "The server is stopping" };
  }

  #checkJoins(): ReadinessCause | null {
    const { parts, clock, sid } = this.#facts;
    if (parts === undefined) return null;
    const { failedJoins: failed, joinIdleMs, leaderSid, rejection } = parts.replica.peer;
    const isIdle = joinIdleMs >= IDLE_MS_MAX;
    // One short attempt fails whenever a leader is lost at the wrong moment.
    const repeats =
      failed !== undefined && (failed.count > 2 || failed.lastMs - failed.sinceMs >= IDLE_MS_MAX);
    if (rejection !== undefined || !(isIdle || repeats)) return null;
    const leader = (isIdle ? leaderSid : failed?.leader) ?? sid;
    const endpoint = parts.ensemble.quorumEndpoints.get(leader);
    const at = endpoint === undefined ? "" : ` at ${formatAddress(endpoint)}`;
    const what =
      leader === sid
        ? `It was elected, but no quorum has joined it${at}`
        : `It cannot join server ${leader}${at}`;
    const facts = [
      ...(isIdle ? [`nothing received for ${formatDuration(joinIdleMs)}`] : []),
      ...(failed === undefined ? [] : [describeStreak(failed, clock.monotonicMs())]),
    ];
    return { code: "join-fails", message: `${what}: ${facts.join(", and ")}` };
  }

  #checkMembers(): ReadinessCause | null {
    const sender = this.#facts.parts?.replica.peer.newerOutsider;
    if (sender === undefined) return null;
    return {
      code: "missed-reconfig",
      message:
        `It may have missed a reconfiguration: server ${sender} states a newer membership, ` +
        "but this server cannot check the sender",
    };
  }

  #checkVolume(): ReadinessCause | null {
    const { volumeState = "complete", restraint } = this.#facts.parts?.replica.peer ?? {};
    if (volumeState === "complete") return null;
    const rule = `${volumeState}-disk` as const;
    return {
      code: "incomplete-disk",
      message: restraint?.rule === rule ? restraint.reason : REASONS[rule],
    };
  }

  #checkQuorumOfDisks(): ReadinessCause | null {
    const missed = this.#facts.parts?.replica.peer.votersMissed ?? [];
    if (missed.length === 0) return null;
    const [servers, disks] =
      missed.length === 1 ? ["server", "disk was"] : ["servers", "disks were"];
    return {
      code: "too-few-whole-disks",
      message:
        `No quorum can form without the data of ${servers} ${missed.join(", ")}, whose ${disks} ` +
        "empty or had lost data: bring that data back, or run 'ensemble status' for options",
    };
  }

  #checkEnsemble(): ReadinessCause | null {
    const rejection = this.#facts.parts?.replica.peer.rejection;
    if (rejection === undefined) return null;
    return { code: rejection.code, message: `Refusing to follow the leader. ${rejection.reason}` };
  }

  #checkDisk(): ReadinessCause | null {
    const { parts } = this.#facts;
    return parts === undefined ? null : diskCause(parts.replica.diskCondition);
  }
}
