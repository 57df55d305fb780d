/** The startup probe must not restart a member whose start advances. */
import { expect, test } from "vitest";
import { answerProbesDuring } from "../../../src/operator/in-pod/answer-probes.ts";
import { Probes } from "../../../src/server/admin/probes.ts";
import { Readiness } from "../../../src/server/admin/readiness.ts";
import { findFreePorts } from "../../support/processes/ports.ts";

const joining = (role: string, joinIdleMs: number) => ({ replica: { peer: { role, joinIdleMs } } });

test.each([
  ["a long load", {}, "ok"],
  ["a long sync", { parts: joining("following", 10) }, "ok"],
  ["a stalled sync", { parts: joining("following", 9000) }, "no"],
  ["no leader", { parts: joining("looking", 0) }, "no"],
  ["a short load", { uptimeMs: 1000 }, "no"],
])("/startupz with %s", (_, given, status) => {
  const facts = { mode: null, uptimeMs: 60_000, config: {}, ...given };
  const probes = new Probes(facts as never, new Readiness());
  expect([probes.startupz(true).status, probes.startupz(false).status]).toEqual([status, "no"]);
});

test("a member that downloads restored data is alive but not ready, and frees the port", async () => {
  const [port = 0] = await findFreePorts(1);
  const ask = async (probe: string) => (await fetch(`http://127.0.0.1:${port}/${probe}`)).ok;
  const download = Promise.withResolvers<undefined>();
  const done = answerProbesDuring(download.promise, port, 0);
  await expect.poll(() => ask("startupz?allow=loading")).toBe(true);
  expect([await ask("livez"), await ask("readyz"), await ask("startupz")]).toEqual([
    true,
    false,
    false,
  ]);
  download.reject(new Error("lost"));
  await expect(done).rejects.toThrow("lost");
  await expect(ask("livez")).rejects.toThrow("fetch failed");
});
