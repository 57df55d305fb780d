/** Tests of running a program in a pod whose node does not respond. */
import { Exec } from "@kubernetes/client-node";
import { expect, test, vi } from "vitest";
import type { Cluster } from "../../src/kube/user/cluster.ts";
import { execInPod } from "../../src/kube/user/pod-exec.ts";
import { DEADLINE_MS } from "../support/deadline.ts";

test("an unanswered exec times out, and closes a tunnel that opens later", async () => {
  const [opening, limit] = [Promise.withResolvers<never>(), new AbortController()];
  using exec = vi.spyOn(Exec.prototype, "exec");
  using timeout = vi.spyOn(AbortSignal, "timeout");
  exec.mockReturnValue(opening.promise);
  timeout.mockReturnValue(limit.signal);
  const cluster = { explain: (_: unknown, work: unknown) => work } as unknown as Cluster;
  const running = execInPod(cluster, { pod: "zk-0", container: "zk" }, ["true"]);
  limit.abort();
  await expect(running).rejects.toThrow("the node of zk-0 is not responding");
  const close = vi.fn();
  opening.resolve({ close } as never);
  await vi.waitFor(() => expect(close).toHaveBeenCalledOnce(), DEADLINE_MS);
});
