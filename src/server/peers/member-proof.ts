/**
 * Checks that a connection without a certificate or a login belongs to the member whose id it
 * states (decision 0040). The member is whoever listens at its election address.
 *
 * A server presents a token when it dials. Asked at its election port, it tells the digest of its
 * token for the asker. An older server has no token, and is admitted while it runs at its address.
 */
import { createHash, createHmac, randomBytes } from "node:crypto";
import type { LookupFunction, Socket } from "node:net";
import type { PeerFailure } from "../../admin/index.ts";
import { describeStreak, extendStreak, formatAddress } from "../../base/index.ts";
import { isLoopback, isWildcard, type Clock, type Streak } from "../../base/index.ts";
import { encodeIdAnswer, encodeIdQuestion, type IdQuestion } from "../../wire/index.ts";
import type { ServerSpec } from "../../wire/index.ts";
import { isSameEndpoint, type Endpoint } from "../net/endpoint.ts";
import { peerAddress } from "../net/socket-address.ts";
import type { EnsembleView } from "../reconfig/index.ts";
import { CallBack, type Finding } from "./call-back.ts";
import { CallQueue } from "./call-queue.ts";
import type { PeerAnomalies } from "./peer-anomalies.ts";
import { plainTransport, type PeerPortKind, type PeerTransport } from "./peer-transport.ts";

export interface MemberProofOptions {
  readonly sid: bigint;
  readonly view: Pick<EnsembleView, "active" | "lines" | "electionEndpoints" | "onChange">;
  /** Whether the ports are open to any server, which makes a check pointless. */
  readonly isOpen: boolean;
  /** Makes the calls for connections with TLS. */
  readonly gate: Pick<PeerTransport, "dial">;
  readonly lookup?: LookupFunction | undefined;
  /** After so many ms, the other servers close a connection whose greeting is incomplete. */
  readonly greetingTimeoutMs: number;
  readonly clock: Clock;
  readonly anomalies: Pick<PeerAnomalies, "note">;
}

/** Why an id is not confirmed. */
export interface Refusal {
  readonly address: string;
  readonly reason: string;
}

interface Claim {
  readonly sid: bigint;
  /** Of its token; an older server has none. */
  readonly digest: Buffer | undefined;
  readonly ip: string;
  /** Whether it comes from another machine. */
  readonly isRemote: boolean;
  readonly isTls: boolean;
}

/** A token that was confirmed. */
interface Proof {
  readonly digest: Buffer;
  /** The configured address at which it was. */
  readonly endpoint: Endpoint;
  /** Whether that address has been in force for its id. */
  isOfMember: boolean;
}

type Verdict = (refusal: Refusal | undefined) => void;

/**
 * How long an older server must keep an incomplete greeting, in ms. The long time applies after
 * anything else was found at its address: a proxy's delays must not pass for a server's patience.
 */
const HOLD_MS = { short: 50, long: 1000 };
/** Refusals older than this are not reported. */
const FRESH_MS = 10_000;

export class MemberProof {
  readonly #options: MemberProofOptions;
  readonly #secret = randomBytes(32);
  readonly #proofs = new Map<bigint, Proof>();
  /** Members at whose address the last call has found no older server. */
  readonly #notOlder = new Set<bigint>();
  readonly #refused = new Map<bigint, Streak & Pick<Refusal, "address">>();
  readonly #queues = new Map<string, CallQueue>();
  #isStopped = false;

  constructor(options: MemberProofOptions) {
    this.#options = options;
    options.view.onChange(() => {
      for (const [sid, proof] of this.#proofs) {
        // A member keeps its token when it moves, so that a wrong address can be corrected.
        if (proof.isOfMember && options.view.active.servers.has(sid)) continue;
        proof.isOfMember = this.#isInForce(sid, proof.endpoint);
        if (!this.isAddressOf(sid, proof.endpoint)) this.#proofs.delete(sid);
      }
      for (const table of [this.#notOlder, this.#refused])
        for (const sid of table.keys()) if (!this.appliesTo(sid)) table.delete(sid);
    });
  }

  /** The members whose ids were refused lately, and more than once. */
  get failures(): PeerFailure[] {
    const nowMs = this.#options.clock.monotonicMs();
    return [...this.#refused]
      .filter(([, { count, lastMs }]) => count > 1 && nowMs - lastMs <= FRESH_MS)
      .map(([sid, streak]) => ({
        id: Number(sid),
        kind: "election",
        address: streak.address,
        stage: "proof",
        text: describeStreak(streak, nowMs),
      }));
  }

  get isOpen(): boolean {
    return this.#options.isOpen;
  }

  /** Whether an id must be confirmed: it is that of another server with a known address. */
  appliesTo(sid: bigint): boolean {
    return !this.isOpen && sid !== this.#options.sid && this.#endpointsOf(sid).length > 0;
  }

  /** Returns the first election address that is known for an id. */
  addressOf(sid: bigint): Endpoint | undefined {
    return this.#endpointsOf(sid)[0];
  }

  isAddressOf(sid: bigint, endpoint: Endpoint): boolean {
    return this.#endpointsOf(sid).some((known) => isSameEndpoint(known, endpoint));
  }

  /**
   * Returns what this server presents to server `to`, on a connection that it has dialled. The
   * token depends on the address, so that it is of no use to another owner of the id.
   *
   * @param announced the election address of a server that is no member.
   */
  tokenFor(to: bigint, announced = ""): string {
    const endpoint = this.#options.view.electionEndpoints.get(to);
    const address = endpoint === undefined ? announced : formatAddress(endpoint);
    return createHmac("sha256", this.#secret).update(`${to} ${address}`).digest("base64");
  }

  /** Answers a question. It also checks the asker, which saves a call in a failover. */
  answer(socket: Socket, { sid, address, digest }: IdQuestion): Buffer {
    if (this.appliesTo(sid)) this.#check(claimOf(socket, sid, digest), () => undefined);
    const own = digestOf(this.tokenFor(sid, address));
    return encodeIdAnswer({ sid: this.#options.sid, digest: own });
  }

  /** Checks an id that this `appliesTo`. Calls `done` at once if the token is known. */
  check(socket: Socket, sid: bigint, token: string | undefined, done: Verdict): void {
    this.#check(claimOf(socket, sid, token === undefined ? undefined : digestOf(token)), done);
  }

  /** Logs, counts and audits a refusal. */
  report(socket: Socket, sid: bigint, port: PeerPortKind, { address, reason }: Refusal): void {
    const { clock, anomalies } = this.#options;
    const nowMs = clock.monotonicMs();
    const before = this.#refused.get(sid);
    const streak = before && nowMs - before.lastMs <= FRESH_MS ? before : undefined;
    this.#refused.set(sid, { ...extendStreak(streak, reason, nowMs), address });
    const ip = peerAddress(socket);
    anomalies.note("unproven", { sid, remote: ip, address, reason }, { ip, server: sid, port });
  }

  stop(): void {
    this.#isStopped = true;
    for (const queue of this.#queues.values()) queue.stop();
  }

  #check(claim: Claim, done: Verdict): void {
    const { sid, digest } = claim;
    if (this.#isStopped) return;
    if (digest !== undefined && this.#proofs.get(sid)?.digest.equals(digest) === true) {
      done(undefined);
      return;
    }
    const endpoints = new Map(
      this.#endpointsOf(sid).map((it) => [formatAddress(this.#targetOf(claim, it)), it]),
    );
    let openCount = endpoints.size;
    for (const [address, endpoint] of endpoints) {
      this.#queueFor(claim, endpoint).add({
        objection: (finding) =>
          this.isAddressOf(sid, endpoint) ? objectionTo(claim, finding) : "its address has changed",
        done: (reason) => {
          if (openCount === 0) return;
          openCount = reason === undefined ? 0 : openCount - 1;
          if (reason === undefined) {
            this.#refused.delete(sid);
            this.#remember(sid, digest, endpoint);
          }
          if (openCount === 0) done(reason === undefined ? undefined : { address, reason });
        },
      });
    }
  }

  #remember(sid: bigint, digest: Buffer | undefined, endpoint: Endpoint): void {
    // The id may have lost the address during the call.
    if (!this.isAddressOf(sid, endpoint)) return;
    if (digest === undefined) this.#proofs.delete(sid);
    else this.#proofs.set(sid, { digest, endpoint, isOfMember: this.#isInForce(sid, endpoint) });
  }

  #isInForce(sid: bigint, endpoint: Endpoint): boolean {
    const line = this.#options.view.active.servers.get(sid);
    return endpointsIn(line).some((known) => isSameEndpoint(known, endpoint));
  }

  /** During a reconfiguration, a member may listen at its old address or at its new one. */
  #endpointsOf(sid: bigint): Endpoint[] {
    return this.#options.view.lines.flatMap((line) => (line.sid === sid ? endpointsIn(line) : []));
  }

  /** A leader may spread its own line. With a wildcard, that would lead to this server's port. */
  #targetOf({ ip }: Claim, { host, port }: Endpoint): Endpoint {
    const { view, sid: own } = this.#options;
    const ownPort = view.electionEndpoints.get(own)?.port;
    return { host: isWildcard(host) && port === ownPort ? ip : host, port };
  }

  #queueFor(claim: Claim, endpoint: Endpoint): CallQueue {
    const key = [
      claim.sid,
      formatAddress(this.#targetOf(claim, endpoint)),
      claim.isTls,
      claim.digest === undefined,
    ].join();
    const queue =
      this.#queues.get(key) ??
      new CallQueue(
        (done) => this.#call(claim, endpoint, done),
        () => this.#queues.delete(key),
      );
    this.#queues.set(key, queue);
    return queue;
  }

  #call(claim: Claim, endpoint: Endpoint, done: (finding: Finding) => void): CallBack {
    const { sid: own, view, gate, lookup, greetingTimeoutMs } = this.#options;
    const { sid } = claim;
    // While TLS is introduced, a server that dials without it may not accept it either.
    const transport = claim.isTls ? gate : plainTransport;
    const address = formatAddress(view.electionEndpoints.get(own) ?? { host: "0.0.0.0", port: 0 });
    const holdMs = this.#notOlder.has(sid) ? HOLD_MS.long : HOLD_MS.short;
    const target = this.#targetOf(claim, endpoint);
    return new CallBack(
      {
        host: target.host,
        dial: (connected) => transport.dial("election", { ...target, lookup }, connected),
        question: encodeIdQuestion({ sid: own, address, digest: digestOf(this.tokenFor(sid)) }),
        holdMs: claim.digest === undefined ? Math.min(holdMs, greetingTimeoutMs / 2) : undefined,
      },
      (finding) => {
        if (finding.kind === "older") this.#notOlder.delete(sid);
        else this.#notOlder.add(sid);
        // The member's own connection may not be among those that wait.
        if (finding.kind === "answer" && finding.sid === sid)
          this.#remember(sid, finding.digest, endpoint);
        done(finding);
      },
    );
  }
}

function endpointsIn(line: ServerSpec | undefined): Endpoint[] {
  return line?.addresses.map(({ host, electionPort: port }) => ({ host, port })) ?? [];
}

function digestOf(token: string): Buffer {
  return createHash("sha256").update(token).digest();
}

function claimOf(socket: Socket, sid: bigint, digest: Buffer | undefined): Claim {
  const ip = peerAddress(socket);
  const isLocal = isLoopback(ip) || socket.remoteAddress === socket.localAddress;
  return { sid, digest, ip, isRemote: !isLocal, isTls: "encrypted" in socket };
}

function objectionTo(claim: Claim, finding: Finding): string | undefined {
  switch (finding.kind) {
    case "answer":
      if (finding.sid !== claim.sid) return `server ${finding.sid} answers there`;
      if (claim.digest?.equals(finding.digest) === true) return undefined;
      return "the server there has not opened this connection";
    case "older":
      return undefined;
    case "filtered":
      // A firewall may let the member dial, but nobody dial the member.
      return claim.isRemote && finding.ips.includes(claim.ip) ? undefined : finding.reason;
    case "failure":
      return finding.reason;
  }
}
