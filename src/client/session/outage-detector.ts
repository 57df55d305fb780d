/**
 * Detects outages that retrying will not resolve.
 *
 * A server closes the connection both when it has no quorum and when the client has seen a later
 * zxid. If that lasts a session timeout, a probe session reads the ensemble's zxid. If it is below
 * the client's even after a sync, the servers have lost data.
 */
import { formatAddress } from "../../base/index.ts";
import { formatHex } from "../../wire/index.ts";
import type { ServerAddress } from "../servers/connect-string.ts";
import { isTlsFailure } from "../transport/transport-node.ts";
import { ZkError } from "../zk-error.ts";
import type { ConnectionEnd } from "./session-driver.ts";
import type { Session } from "./session.ts";
import { ProbeSession, type ProbeSessionParts } from "./probe-session.ts";

/** The interval between probes of one server, as a fraction of the session timeout. */
const PROBE_INTERVAL_FRACTION = 1 / 4;
/** This many consecutive rejections are reported even if no request is pending. */
const REFUSALS_TO_REPORT = 5;

export interface OutageParts extends ProbeSessionParts {
  readonly session: Session;
  readonly report: (error: Error) => void;
  /** Abandons the session, and resets the last seen zxid. */
  readonly resetAfterDataLoss: (cause: ZkError) => void;
}

/** Evaluates the outages of one client. */
export class OutageDetector {
  readonly #parts: OutageParts;
  /** Null while the client has a server. */
  #outage: { readonly sinceMs: number; isReported: boolean } | null = null;
  readonly #probes = new Map<string, { readonly side: ProbeSession; readonly atMs: number }>();

  constructor(parts: OutageParts) {
    this.#parts = parts;
  }

  /** Called when the client has a server again, or has ended. */
  stop(): void {
    this.#outage = null;
    for (const { side } of this.#probes.values()) side.close();
    this.#probes.clear();
  }

  connectionEnded({ server, stage, isByClient, cause }: ConnectionEnd): void {
    const { session, timers, report } = this.#parts;
    if (session.hasEnded) return;
    const { inARow, lastErr } = session.refusals;
    if (stage === "accepted" && inARow === REFUSALS_TO_REPORT) {
      report(ZkError.fromReply(lastErr, `use ${formatAddress(server)}`, undefined));
    }
    const nowMs = timers.monotonicMs();
    const outage = (this.#outage ??= { sinceMs: nowMs, isReported: false });
    if (isByClient || nowMs - outage.sinceMs < session.timeoutMs) return;
    // The transports fail with a ZkError when they have no usable ticket or token.
    if (cause instanceof ZkError || (cause !== null && isTlsFailure(cause))) {
      if (!outage.isReported) report(cause);
      outage.isReported = true;
    } else if (stage === "requested" && session.lastZxidSeen > 0n) {
      void this.#probe(server, nowMs);
    }
  }

  async #probe(server: ServerAddress, nowMs: number): Promise<void> {
    const { session, resetAfterDataLoss } = this.#parts;
    const address = formatAddress(server);
    const former = this.#probes.get(address);
    if (former !== undefined && nowMs - former.atMs < session.timeoutMs * PROBE_INTERVAL_FRACTION)
      return;
    former?.side.close();
    const outage = this.#outage;
    const side = new ProbeSession(this.#parts, server);
    this.#probes.set(address, { side, atMs: nowMs });
    const zxid = await side.newestZxid();
    const isSameOutage = this.#outage === outage && session.state !== "connected";
    if (zxid === null || zxid >= session.lastZxidSeen || !isSameOutage) return;
    const message =
      `The servers have lost data: ${address} is at zxid ${formatHex(zxid)}, and this client ` +
      `has seen ${formatHex(session.lastZxidSeen)}. Versions and fencing tokens may repeat`;
    resetAfterDataLoss(new ZkError("dataInconsistency", message));
  }
}
