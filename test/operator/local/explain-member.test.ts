/**
 * Starts a server on loopback, and returns its address. The tests use real sockets in place of a
 * member that does not answer its operator.
 */
import { createServer } from "node:http";
import { Socket, createServer as createTcpServer, type AddressInfo, type Server } from "node:net";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { explainMember } from "../../../src/operator/local/explain-member.ts";

async function listen(server: Server): Promise<string> {
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Starts an HTTP server that gives these answers by path. */
async function admin(answers: Readonly<Record<string, unknown>>): Promise<string> {
  const server = createServer(({ url = "" }, response) => {
    response.end(JSON.stringify(answers[url]) ?? "<html>");
  });
  return listen(server);
}

/** Starts a server that answers `srvr` as a follower. */
async function follower(): Promise<string> {
  return listen(
    createTcpServer((socket) => socket.once("data", () => socket.end("Mode: follower"))),
  );
}

async function explain(clientAddress: string, adminAddress: string, pid: number | null = 1) {
  const member = { id: 1, pid, clientAddress, adminAddress };
  return explainMember(member, "ours");
}

/** Returns an address at which nobody listens any more. */
async function nobody(): Promise<string> {
  const server = createTcpServer();
  const address = await listen(server);
  await new Promise((resolve) => server.close(resolve));
  return address;
}

const state = "/commands/member_state";
const ANSWER = { command: "member_state", error: null };

describe("explainMember()", () => {
  test("returns the member's own reasons for not being ready", async () => {
    const none = await nobody();
    const causes = [
      { code: "a", message: "It looks" },
      { code: "b", message: "The disk is full" },
    ];
    const own = { ...ANSWER, server_id: 1, ensemble_id: "ours" };
    const address = await admin({ [state]: own, "/readyz": { status: "no", causes } });
    expect(await explain(none, address)).toBe("It looks; The disk is full");
    const serving = await admin({ [state]: own, "/readyz": { status: "ok" } });
    expect(await explain(none, serving)).toBeNull();
    expect(await explain(none, address, null)).toBe("It is not running");
  });

  test("takes IPv6 addresses", async () => {
    const address = (await nobody()).replace("127.0.0.1", "[::ffff:127.0.0.1]");
    const connect = vi.spyOn(Socket.prototype, "connect");
    onTestFinished(() => connect.mockRestore());
    expect(await explain(address, address)).toContain("nothing responds");
    // The machine may lack IPv6, so only the attempts are checked.
    const dialled = { host: "::ffff:127.0.0.1", port: Number(address.split(":").at(-1)) };
    expect(connect.mock.calls.flat(2)).toContainEqual(expect.objectContaining(dialled));
  });

  test("reports what answers at the admin address instead of the member, if anything", async () => {
    const [clients, none] = [await follower(), await nobody()];
    const other = await admin({ [state]: { ...ANSWER, server_id: 1, ensemble_id: "theirs" } });
    const web = await admin({});
    const prefix = "It serves clients as follower, but is unreachable at";
    expect(await explain(clients, other)).toBe(
      `${prefix} ${other}: a server of another ensemble responds there`,
    );
    expect(await explain(clients, web)).toBe(`${prefix} ${web}: another program responds there`);
    expect(await explain(clients, none)).toBe(`${prefix} ${none}: nothing responds there`);
    expect(await explain(none, none)).toBe(`It is unreachable at ${none}: nothing responds there`);
  });
});
