/** Runs a program in a container of a pod. */
import { PassThrough, type Readable } from "node:stream";
import { Exec } from "@kubernetes/client-node";
import { POD } from "../resource-types.ts";
import type { Cluster } from "./cluster.ts";
import { awaitTunnel } from "./port-forward.ts";

export interface PodProgram {
  readonly stdout: Readable;
  readonly stderr: Readable;
  /** Known when the output has ended. */
  readonly result: { readonly isSuccess: boolean };
  readonly close: () => void;
}

/** Starts the program, without input. @throws EnsembleError */
export async function execInPod(
  cluster: Cluster,
  { pod, container }: { readonly pod: string; readonly container: string },
  command: readonly string[],
): Promise<PodProgram> {
  const stdout = new PassThrough();
  const stderr = new PassThrough();
  const result = { isSuccess: false };
  const opening = new Exec(cluster.config).exec(
    cluster.namespace,
    pod,
    container,
    [...command],
    stdout,
    stderr,
    null,
    false,
    ({ status }) => (result.isSuccess = status === "Success"),
  );
  const call = { verb: "create", type: POD, subresource: "exec", name: pod } as const;
  const tunnel = await cluster.explain(call, awaitTunnel(pod, opening));
  tunnel.on("close", () => [stdout, stderr].forEach((stream) => stream.end()));
  return { stdout, stderr, result, close: () => tunnel.close() };
}
