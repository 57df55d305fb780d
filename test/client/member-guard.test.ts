/** When a client may send its session request to an address that it has discovered. */
import { expect, test, vi } from "vitest";
import { MemberGuard } from "../../src/client/servers/member-guard.ts";
import { FakeTimers } from "../support/fake-timers.ts";
import { FakeTransport } from "./support/fake-transport.ts";
import { accepted, expired } from "./support/server-bytes.ts";

const [named, found] = [
  { host: "named", port: 2181 },
  { host: "found", port: 2181 },
];
const [OURS, THEIRS, APACHE] = ["History id: a\n", "History id: b\n", "Mode: follower\n"];

test.each([
  [OURS, OURS, "opens", true],
  [OURS, THEIRS, "opens", false],
  [OURS, THEIRS, "resumes", false],
  [OURS, THEIRS, "returns", false],
  [OURS, "", "opens", false],
  [APACHE, APACHE, "opens", false],
  [APACHE, APACHE, "resumes", true],
  [APACHE, APACHE, "returns", true],
])("a client of %j finds %j, and %s: %s", (own, theirs, action, isAllowed) => {
  const [transport, timers] = [new FakeTransport(), new FakeTimers()];
  const answer = (text: string): void => {
    const { handlers } = transport.last;
    handlers.opened();
    for (const letter of text) handlers.received(Buffer.from(letter));
    handlers.closed(null);
  };
  const guard = new MemberGuard([named], transport, timers);
  guard.learn(action === "returns" ? found : named, 1n);
  answer(own);
  const handlers = { opened: vi.fn(), received: vi.fn(), closed: vi.fn() };
  guard.before(transport, () => action === "resumes").connect(found, handlers);
  answer(theirs);
  transport.last.handlers.opened();
  expect(handlers.opened).toHaveBeenCalledTimes(Number(isAllowed));
  expect(handlers.closed).toHaveBeenCalledTimes(Number(!isAllowed));
  expect(timers.pendingCount).toBe(0);
});

test.each([
  ["an unproven server's consent", named, accepted(), true],
  ["an unproven server's 'expired'", named, expired(), false],
  ["a proven server's 'expired'", found, expired(), true],
])("whether %s reaches the session", (_, served, response, isBelieved) => {
  const transport = new FakeTransport();
  const guard = new MemberGuard([named], transport, new FakeTimers());
  guard.learn(served, 1n);
  const handlers = { opened: vi.fn(), received: vi.fn(), closed: vi.fn() };
  guard.before(transport, () => true).connect(found, handlers);
  transport.last.handlers.closed(null);
  const { last } = transport;
  last.handlers.opened();
  for (const byte of response) if (!last.isClosedByClient) last.handlers.received(Buffer.of(byte));
  expect(handlers.received.mock.calls.length === response.length).toBe(isBelieved);
  expect(handlers.closed).toHaveBeenCalledTimes(Number(!isBelieved));
});
