/** Long queues on Ensemble, up to ten times the default `sizeMax`. @module-tag slow */
import { expect, test } from "vitest";
import { Queue } from "../../../src/index.ts";
import { Listing } from "../../../src/recipes/queues/listing.ts";
import { CHILD_COUNTER_MAX } from "../../../src/wire/index.ts";
import { fillQueue } from "../../support/clients/fill-queue.ts";
import { testBacklogs } from "../support/backlog-tests.ts";
import { twoClients } from "../support/two-clients.ts";

const { steady, shaky, cable, loseSession, loseReply, servers } = await twoClients();

testBacklogs(() => servers, 100_000);

test.each([
  [CHILD_COUNTER_MAX - 1, true],
  [CHILD_COUNTER_MAX, false],
])("an unchanged stat with the child counter %d confirms a listing: %s", async (counter, is) => {
  const { stat } = await steady.getData("/");
  const parent = { ...stat, numChildren: 1, cversion: (2 * counter - 1) | 0 };
  expect(new Listing(["queue-0000000000"], parent, () => 0).observe(parent)).toBe(is);
});

test.each(["connection", "session"])("a lost %s between listing and claim", async (what) => {
  const [own, other] = [new Queue(shaky, `/lost-${what}`), new Queue(steady, `/lost-${what}`)];
  await fillQueue(steady, other, 300);
  await (await own.take()).done();
  const overtake = async () => (await other.take()).done();
  // The consumer has chosen this item, and is reading it.
  const chosen = "queue-0000000001";
  let taking = Promise.resolve("");
  const take = () => (taking = own.take().then(({ id }) => id));
  if (what === "connection") await loseReply(chosen, take, overtake);
  else await loseSession(overtake, () => Promise.race([cable.loseReplyTo(chosen), take()]));
  expect(await taking).toBe("queue-0000000002");
});
