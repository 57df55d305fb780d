/**
 * Remembers which ports of other servers this one fails to connect to. Only a leader's quorum port
 * is in use, so it also tries those of the other voters from time to time. A closed port, a wrong
 * certificate or a wrong password then shows before an election needs the connection.
 */
import type { LookupFunction, Socket } from "node:net";
import {
  describeStreak,
  errnoOf,
  extendStreak,
  formatAddress,
  isWorthLogging,
  type Clock,
  type Logger,
  type Streak,
} from "../../base/index.ts";
import type { PeerFailure } from "../../admin/index.ts";
import type { EnsembleView } from "../reconfig/index.ts";
import { explainDialError, type DialOptions } from "../tls/index.ts";
import type { PeerPortKind, PeerTransport } from "./peer-transport.ts";

interface ReachOptions {
  readonly sid: bigint;
  readonly view: EnsembleView;
  readonly lookup?: LookupFunction | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
}

type Failing = Streak & Pick<PeerFailure, "stage">;

/** Probe timeout, and the interval for failing ports. Others are probed every fifth round. */
const PROBE_MS = 2000;
const ROUNDS_PER_FULL_PROBE = 5;
/** Failures older than this are stale. */
const FRESH_MS = 5000;
const KINDS = ["quorum", "election"] as const;

export class PeerReachability {
  /** Dials as the given transport does, and notes how each attempt ends. */
  readonly transport: PeerTransport;
  readonly #options: ReachOptions;
  /** By `host:port`. */
  readonly #failing = new Map<string, Failing>();
  /** Never probed: they open their quorum port only as leader, or log probes as errors. */
  readonly #unprobed = new Set<bigint>();
  readonly #probes = new Set<Socket>();
  /** The servers heard from since the last probe round. */
  readonly #heard = new Set<bigint>();
  #timer: NodeJS.Timeout | undefined;

  constructor(inner: PeerTransport, options: ReachOptions) {
    this.#options = options;
    this.transport = {
      ...(inner.afterGreeting && { afterGreeting: inner.afterGreeting }),
      dial: (kind, to, connected) => this.#dial(inner, kind, to, connected),
      guard: (kind, take) => inner.guard(kind, take),
      confirm: (socket, sid) => inner.confirm(socket, sid),
      isAuthenticated: (socket) => inner.isAuthenticated?.(socket) === true,
      admitted: (socket, sid, user) => inner.admitted?.(socket, sid, user),
    };
    options.view.onChange(() => {
      const known = new Set(this.#ports().map(({ address }) => address));
      for (const address of this.#failing.keys())
        if (!known.has(address)) this.#failing.delete(address);
    });
  }

  /** The ports at which the last two attempts or more have failed. */
  get failures(): PeerFailure[] {
    const nowMs = this.#options.clock.monotonicMs();
    return this.#ports().flatMap(({ sid, kind, address }) => {
      const failing = this.#failing.get(address);
      if (failing === undefined || failing.count < 2 || nowMs - failing.lastMs > FRESH_MS)
        return [];
      return {
        id: Number(sid),
        kind,
        address,
        stage: failing.stage,
        text: describeStreak(failing, nowMs),
      };
    });
  }

  /** The servers whose quorum port is among `failures`. */
  get unreachableVoters(): bigint[] {
    return this.failures.flatMap(({ id, kind }) => (kind === "quorum" ? BigInt(id) : []));
  }

  heard(sid: bigint, toleratesProbes: boolean): void {
    if (toleratesProbes) {
      this.#unprobed.delete(sid);
      this.#reprobe(sid);
      return;
    }
    const endpoint = this.#options.view.electionEndpoints.get(sid);
    if (endpoint === undefined) return;
    this.#unprobed.add(sid);
    // No probe would ever clear this failure.
    this.#failing.delete(formatAddress(endpoint));
  }

  start(): void {
    let round = 0;
    this.#timer = setInterval(() => {
      for (const socket of this.#probes) socket.destroy();
      this.#probes.clear();
      this.#heard.clear();
      this.#probePorts(round++ % ROUNDS_PER_FULL_PROBE === 0);
    }, PROBE_MS).unref();
  }

  stop(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
    for (const socket of this.#probes) socket.destroy();
  }

  #ports() {
    const { view, sid: own } = this.#options;
    return KINDS.flatMap((kind) =>
      [...view[`${kind}Endpoints`]]
        .filter(([sid]) => sid !== own)
        .map(([sid, endpoint]) => ({ sid, kind, endpoint, address: formatAddress(endpoint) })),
    );
  }

  /** Reprobes a restarted server, so that stale failures do not block a leadership transfer. */
  #reprobe(sid: bigint): void {
    if (this.#timer === undefined || this.#failing.size === 0 || this.#heard.has(sid)) return;
    const ports = this.#ports().filter((port) => port.sid === sid && port.kind === "quorum");
    if (ports.length > 0) this.#heard.add(sid);
    this.#probePorts(false, ports);
  }

  #probePorts(triesAll: boolean, ports = this.#ports()): void {
    const { view, lookup } = this.#options;
    for (const { sid, kind, endpoint, address } of ports) {
      if (view.active.servers.get(sid)?.role !== "participant" || this.#unprobed.has(sid)) continue;
      if (!triesAll && !this.#failing.has(address)) continue;
      const socket = this.transport.dial(kind, { ...endpoint, lookup }, () => socket.end());
      this.#probes.add(socket.resume());
    }
  }

  #dial(inner: PeerTransport, kind: PeerPortKind, to: DialOptions, connected: () => void): Socket {
    const address = formatAddress(to);
    const beganMs = this.#options.clock.monotonicMs();
    let stage: Failing["stage"] | null = "connect";
    let error: string | undefined;
    const socket = inner.dial(kind, to, () => {
      stage = null;
      this.#failing.delete(address);
      connected();
    });
    const advance = (next: Failing["stage"]) => () => void (stage &&= next);
    return socket
      .once("connect", advance("encrypted" in socket ? "tls" : "login"))
      .once("secureConnect", advance("login"))
      .on("error", (cause) => {
        if (["ENOTFOUND", "EAI_AGAIN"].includes(errnoOf(cause) ?? "")) advance("name")();
        error = stage === "tls" ? explainDialError(cause) : cause.message || String(errnoOf(cause));
      })
      .once("close", () => {
        if (stage === null) return;
        const { clock, logger } = this.#options;
        const streak = extendStreak(
          this.#failing.get(address),
          error ?? "no response",
          clock.monotonicMs(),
          beganMs,
        );
        // A timeout is no handshake failure: the server may just be slow.
        this.#failing.set(address, { ...streak, stage: error === undefined ? "connect" : stage });
        if (!isWorthLogging(streak)) return;
        const failures = describeStreak(streak, streak.lastMs);
        logger.warn("Connections to a server keep failing", { port: kind, address, failures });
      });
  }
}
