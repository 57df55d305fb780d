/**
 * Makes ports of pods available on loopback. Each connection gets its own tunnel through the API
 * server, so a local port keeps working when its pod is replaced.
 */
import { once } from "node:events";
import { createServer, type AddressInfo, type Socket } from "node:net";
import { PassThrough } from "node:stream";
import { PortForward } from "@kubernetes/client-node";
import { unlessAborted } from "../../system/index.ts";
import { KubeError } from "../kube-error.ts";
import { POD } from "../resource-types.ts";
import type { Cluster } from "./cluster.ts";

/** The part of the library's WebSocket that is used. */
export interface Tunnel {
  on(event: "close", listener: () => void): void;
  close(): void;
}

const OPEN_MS_MAX = 10_000;

/** Returns a loopback port that forwards to a pod's port. It stays open until the process exits. */
export async function forwardPort(cluster: Cluster, pod: string, port: number): Promise<number> {
  const server = createServer({ noDelay: true }, (socket) => {
    socket.on("error", () => socket.destroy());
    openTunnel(cluster, pod, port, socket).catch(() => socket.resetAndDestroy());
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return (server.address() as AddressInfo).port;
}

/** Opens a tunnel and closes it. @throws EnsembleError with the reason why that is impossible. */
export async function checkForwarding(cluster: Cluster, pod: string, port: number): Promise<void> {
  const nowhere = new PassThrough();
  const call = { verb: "get", type: POD, subresource: "portforward", name: pod } as const;
  await cluster.explain(call, openTunnel(cluster, pod, port, nowhere));
  nowhere.destroy();
}

async function openTunnel(
  { config, namespace }: Cluster,
  pod: string,
  port: number,
  local: Socket | PassThrough,
): Promise<void> {
  const opening = new PortForward(config).portForward(namespace, pod, [port], local, null, local);
  const tunnel = await awaitTunnel(pod, opening);
  tunnel.on("close", () => local.end());
  if (local.destroyed) tunnel.close();
  else local.on("close", () => tunnel.close());
}

/** The library has no timeout, and cannot cancel. A tunnel that opens too late is closed. */
export async function awaitTunnel(pod: string, opening: Promise<unknown>): Promise<Tunnel> {
  const limit = AbortSignal.timeout(OPEN_MS_MAX);
  const opened = opening as Promise<Tunnel>;
  return unlessAborted(limit, opened).catch((event: unknown) => {
    opened.then((tunnel) => tunnel.close()).catch(() => undefined);
    return rethrow(limit.aborted ? { message: `the node of ${pod} is not responding` } : event);
  });
}

/** The library rejects with an event, whose message has the HTTP status. */
function rethrow(event: unknown): never {
  const { message = "no connection" } = event as { readonly message?: string };
  throw new KubeError(message.endsWith(": 403") ? "FORBIDDEN" : "UNEXPECTED_STATUS", message);
}
