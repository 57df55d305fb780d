/** The retry loop, and the policies that are built on it. */
import { expect, test, vi } from "vitest";
import { ZkError, retry } from "../../src/client/index.ts";
import { inAnySession, withRetry } from "../../src/recipes/retry.ts";
import { retryRead } from "../../src/subtree/index.ts";
import { connectClient } from "./support/fake-client.ts";

const lost = ZkError.withCode("connectionLoss", "test");
const expired = ZkError.withCode("sessionExpired", "test");
const denied = ZkError.withCode("noAuth", "test");

/** Returns an attempt that fails with each of `errors`, and then succeeds. */
function failing(...errors: Error[]) {
  return vi.fn(async () => {
    const error = errors.shift();
    if (error !== undefined) throw error;
    return "done";
  });
}

test.for([
  ["a permanent error", {}, [lost, denied], 2],
  ["the limit of tries", { triesMax: 3 }, [lost, lost, lost], 3],
  ["the time limit", { forMs: 0 }, [lost], 1],
] as const)("stops at %s", async ([, limits, errors, tries]) => {
  const attempt = failing(...errors);
  const policy = { isTransient: (error: unknown) => error === lost, delayMs: 0, ...limits };
  await expect(retry(policy, attempt)).rejects.toBe(errors.at(-1));
  expect(attempt).toHaveBeenCalledTimes(tries);
});

test("a signal ends the delay, and no attempt follows", async () => {
  const stop = new AbortController();
  const attempt = failing(lost);
  const result = retry({ isTransient: () => true, delayMs: 1e9, signal: stop.signal }, attempt);
  setImmediate(() => stop.abort(denied));
  await expect(result).rejects.toBe(denied);
  expect(attempt).toHaveBeenCalledOnce();
});

test("only inAnySession() continues in the next session", async () => {
  const { client } = await connectClient(undefined, { renewSession: true });
  await expect(withRetry(undefined, failing(lost, expired))).rejects.toBe(expired);
  await expect(inAnySession(client, undefined, failing(lost, expired))).resolves.toBe("done");
});

test.for([lost, expired])("a signal's reason $code is thrown, not retried", async (reason) => {
  const { client } = await connectClient(undefined, { renewSession: true });
  await expect(inAnySession(client, AbortSignal.abort(reason), failing())).rejects.toBe(reason);
});

test("a subtree's read is tried ten times", async () => {
  const losses = Array.from({ length: 9 }, () => lost);
  await expect(retryRead(failing(...losses))).resolves.toBe("done");
  await expect(retryRead(failing(...losses, lost))).rejects.toBe(lost);
});
