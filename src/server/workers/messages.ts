/**
 * The messages between the main thread and a worker. Rare events are objects. All that happens on
 * open connections travels in batches (`batch.ts`).
 */
import type { X509Certificate } from "node:crypto";
import type { Socket } from "node:net";
import type { Transferable } from "node:worker_threads";
import type { TlsSettings } from "../../config/index.ts";
import type { RateLimitedLog } from "../limits/index.ts";
import type { PortKind } from "../net/route-client.ts";
import type { AcceptPlan } from "../tls/handshakes.ts";
import type { TlsHandlers } from "../tls/tls-acceptor.ts";

export interface WorkerSettings {
  readonly silenceTimeoutMs: number;
  readonly tls: TlsSettings | null;
}

export type ToWorker =
  | ArrayBuffer
  /** Key and certificates for the handshakes that begin from now on. */
  | { readonly type: "credentials"; readonly plan: AcceptPlan }
  | {
      readonly type: "adopt";
      readonly id: number;
      readonly socket: Socket;
      readonly kind: PortKind;
    }
  | { readonly type: "catch-up" };

export type FromWorker =
  | ArrayBuffer
  | { readonly type: "ready" }
  | { readonly type: "plain"; readonly id: number }
  | { readonly type: "secured"; readonly id: number; readonly certificate: X509Certificate | null }
  | { readonly type: "refused"; readonly failure: Parameters<TlsHandlers["refused"]> }
  | { readonly type: "warning"; readonly line: Parameters<RateLimitedLog["warn"]> }
  /** All before "catch-up" is passed on: output to the sockets, and their events to here. */
  | { readonly type: "caught-up" };

/** Node's types do not list sockets as transferable yet. */
export function asTransferList(socket: Socket): Transferable[] {
  return [socket as unknown as Transferable];
}
