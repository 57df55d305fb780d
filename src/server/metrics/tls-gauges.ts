/** Reads the state of a server's TLS for its metrics. */
import type { PeerGate } from "../peers/peer-gate.ts";
import { chainExpiryMs, type ServerTls } from "../tls/index.ts";

export interface CredentialGauges {
  readonly use: string;
  readonly chainLeftSeconds: number;
  /** Infinity without revocation lists. */
  readonly listsLeftSeconds: number;
  readonly isRefused: boolean;
}

export interface TlsGauges {
  readonly credentials: readonly CredentialGauges[];
  /** Null without TLS between servers. */
  readonly peers: { readonly plainLinks: number; readonly refused: number } | null;
}

/** Returns null for a server without TLS. */
export function readTlsGauges(tls: ServerTls, gate: PeerGate, nowMs: number): TlsGauges | null {
  if (tls.all.length === 0) return null;
  const secondsUntil = (timeMs: number): number => Math.floor((timeMs - nowMs) / 1000);
  return {
    credentials: tls.all.map(({ use, files, refusal }) => ({
      use,
      chainLeftSeconds: secondsUntil(chainExpiryMs(files)),
      listsLeftSeconds: secondsUntil(Math.min(...files.lists.map(({ endsAtMs }) => endsAtMs))),
      isRefused: refusal !== null,
    })),
    peers: tls.quorum && { plainLinks: gate.plainLinks.length, refused: gate.refusedCount },
  };
}
