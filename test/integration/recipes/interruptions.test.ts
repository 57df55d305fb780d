/** Recipes whose requests fail or are cancelled halfway. */
import { getEventListeners } from "node:events";
import { expect, onTestFinished, test, vi } from "vitest";
import { Barrier, Counter, Election, LiveConfig, Perms, Semaphore } from "../../../src/index.ts";
import { Services, ZkError, connect } from "../../../src/index.ts";
import { deleteInBatches } from "../../../src/recipes/index.ts";
import { DEADLINE_MS } from "../../support/deadline.ts";
import { Cable } from "../support/cable.ts";
import { twoClients } from "../support/two-clients.ts";

const { steady, servers } = await twoClients();

test("a change whose reply was lost has an unknown outcome when its client closes", async () => {
  const cable = new Cable();
  const client = await connect(servers, { transport: cable });
  const lost = cable.loseReplyTo("receipt-");
  const adding = new Counter(client, "/count").add().catch((error: unknown) => error);
  await lost;
  await client.close();
  expect(await new Counter(steady, "/count").get()).toBe(1n);
  expect(await adding).toMatchObject({ code: "clientClosed", outcomeUnknown: true });
});

test("a configuration is parsed again after a transient failure of its parser", async () => {
  await steady.create("/config", "value");
  const parse = vi.fn((text: string) => Promise.resolve(text));
  parse.mockRejectedValueOnce(ZkError.withCode("connectionLoss", "read the schema"));
  const signal = AbortSignal.timeout(DEADLINE_MS);
  using config = await LiveConfig.open(steady, "/config", parse, { signal });
  expect(config.value).toBe("value");
});

test("an existing znode needs no create permission on its parent", async () => {
  for (const path of ["/fixed", "/fixed/barrier", "/fixed/permits", "/fixed/permits-__lock__"]) {
    await steady.create(path);
  }
  await steady.setAcl("/fixed", [{ perms: Perms.read, id: { scheme: "world", id: "anyone" } }]);
  await new Barrier(steady, "/fixed/barrier").set();
  await new Semaphore(steady, "/fixed/permits", 1, { layout: "kazoo" }).run(() => undefined);
  await expect(new Barrier(steady, "/fixed/new").set()).rejects.toMatchObject({ code: "noAuth" });
});

test("a cancelled wait for leadership leaves no listener", async () => {
  const election = new Election(steady, "/election");
  const term = await election.lead();
  onTestFinished(() => term.release());
  await using latch = election.latch();
  using added = vi.spyOn(AbortSignal.prototype, "addEventListener");
  const stop = new AbortController();
  const waiting = latch.whenLeading({ signal: stop.signal });
  const signals = [...added.mock.contexts] as AbortSignal[];
  stop.abort(new Error("cancelled"));
  await expect(waiting).rejects.toThrow("cancelled");
  expect(signals.flatMap((signal) => getEventListeners(signal, "abort"))).toEqual([]);
});

test("an update during an outage keeps an instance disabled, and ends with its removal", async () => {
  const cable = new Cable();
  await using client = await connect(servers, { transport: cable });
  const own = await new Services(client, "/services").register("api", { id: "a", address: "a" });
  const { value } = await steady.getJson<object>("/services/api/a");
  await steady.setJson("/services/api/a", { ...value, enabled: false });
  cable.pullOut();
  const updating = own.update({ port: 1 });
  cable.plugIn();
  await updating;
  expect(own.instance).toMatchObject({ port: 1, enabled: false });
  cable.pullOut();
  const last = own.update({ port: 2 }).catch((error: unknown) => error);
  await own.remove();
  expect(await last).toMatchObject({ code: "noNode" });
});

test("a batch of deletions whose reply was lost has an unknown outcome", async () => {
  const cable = new Cable();
  await using client = await connect(servers, { transport: cable, exactlyOnce: false });
  await client.create("/doomed");
  const lost = cable.loseReplyTo("/doomed");
  const deleting = deleteInBatches(client, ["/doomed"], 1).next();
  await expect(deleting).rejects.toMatchObject({ outcomeUnknown: true });
  await lost;
});
