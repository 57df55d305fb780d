/** Tests of a port that another program has at first, with real sockets on loopback. */
import { createServer, type AddressInfo } from "node:net";
import { afterEach, expect, test } from "vitest";
import { nullLogger } from "../../../src/base/index.ts";
import { HeldPort } from "../../../src/server/net/held-port.ts";
import { ListenError } from "../../../src/server/net/listen-error.ts";

const open: { close(): void }[] = [];

afterEach(() => {
  for (const each of open.splice(0)) each.close();
});

function makePort(): { port: HeldPort; attempts: (string | undefined)[] } {
  const attempts: (string | undefined)[] = [];
  const port = new HeldPort({
    what: "learner",
    sockets: {},
    accept: (socket) => socket.destroy(),
    attempted: (problem: ListenError | undefined) => attempts.push(problem?.message),
    logger: nullLogger,
  });
  open.push({ close: () => port.release() });
  return { port, attempts };
}

test("HeldPort reports a port in use, and listens on it soon after it is free", async () => {
  const other = createServer();
  open.push(other);
  await new Promise<void>((resolve) => other.listen(0, "127.0.0.1", () => resolve()));
  const { port: number } = other.address() as AddressInfo;
  const { port, attempts } = makePort();
  await port.hold({ host: "127.0.0.1", port: number });
  const message =
    `Cannot listen for learner connections at 127.0.0.1:${number}: ` +
    "the port is in use by another process";
  expect(port.problem?.message).toBe(message);
  other.close();
  await expect.poll(() => attempts).toEqual([message, undefined]);
  expect(port.problem).toBeUndefined();
});

test("listen errors name host and port, for a foreign address and an unresolvable name", async () => {
  const { port } = makePort();
  await port.hold({ host: "192.0.2.1", port: 2888 });
  expect(port.problem?.message).toBe(
    "Cannot listen for learner connections at 192.0.2.1:2888: " +
      "no local network interface has this address",
  );
  const cause = Object.assign(new Error("getaddrinfo"), { code: "ENOTFOUND" });
  expect(new ListenError("election", { host: "zk1.test", port: 3888 }, cause).message).toBe(
    "Cannot listen for election connections at zk1.test:3888: " +
      "the name 'zk1.test' cannot be resolved (ENOTFOUND)",
  );
});
