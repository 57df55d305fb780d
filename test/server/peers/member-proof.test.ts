/** Which connections get the id of a member, with real sockets on loopback. */
import { connect, Socket, type LookupFunction } from "node:net";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import type { MemberProof } from "../../../src/server/peers/member-proof.ts";
import { plainTransport } from "../../../src/server/peers/peer-transport.ts";
import { encodeElectionGreeting } from "../../../src/wire/index.ts";
import { getsAnswer, greetingOf, introductionOf } from "../../support/ensemble/claim-id.ts";
import { findFreePorts } from "../../support/processes/ports.ts";
import { SLOW } from "../../support/scale.ts";
import { VOTE, actOlder, configOf, listen, startProving } from "./support/proving-server.ts";

async function layOut() {
  const [one = 0, two = 0, three = 0] = await findFreePorts(3);
  const ports = { 1: one, 2: two, 3: three };
  return { ports, config: configOf(ports) };
}

/** Returns why a connection from `ip` does not get the id 2. */
function objection(proof: MemberProof, token?: string, ip = "127.0.0.1") {
  const socket = Object.defineProperties(new Socket(), {
    remoteAddress: { value: ip },
    localAddress: { value: "192.0.2.1" },
  });
  return new Promise((resolve) => proof.check(socket, 2n, token, (it) => resolve(it?.reason)));
}

describe("a current member", () => {
  test("confirms only its token for the asker", async () => {
    const { config } = await layOut();
    const [one, two] = [await startProving(1n, config), await startProving(2n, config)];
    const tokens = [two.proof.tokenFor(1n), two.proof.tokenFor(3n), "other", undefined];
    const wrong = "the server there has not opened this connection";
    const objections = await Promise.all(tokens.map((token) => objection(one.proof, token)));
    expect(objections).toEqual([undefined, wrong, wrong, wrong]);
  });

  test("is not asked again until it restarts, and its old token is void then", async () => {
    const { config } = await layOut();
    const [one, two] = [await startProving(1n, config), await startProving(2n, config)];
    const token = two.proof.tokenFor(1n);
    await objection(one.proof, token);
    two.stop();
    const done = vi.fn();
    one.proof.check(new Socket(), 2n, token, done);
    expect(done).toHaveBeenCalledWith(undefined);
    const again = await startProving(2n, config);
    expect(await objection(one.proof, again.proof.tokenFor(1n))).toBeUndefined();
    expect(await objection(one.proof, token)).toContain("has not opened");
  });

  test("that is asked checks the asker too", async () => {
    const { config } = await layOut();
    const [one, two] = [await startProving(1n, config), await startProving(2n, config)];
    const dial = vi.spyOn(plainTransport, "dial");
    onTestFinished(() => dial.mockRestore());
    await objection(one.proof, two.proof.tokenFor(1n));
    expect(dial.mock.calls.map(([, { port }]) => port)).toEqual([
      two.electionPort,
      one.electionPort,
    ]);
  });

  test("is confirmed at the address of a proposed configuration", async () => {
    const { ports, config } = await layOut();
    const moved = configOf({ 1: ports[1], 2: ports[3] });
    const [one, two] = [await startProving(1n, config), await startProving(2n, moved)];
    expect(await objection(one.proof, two.proof.tokenFor(1n))).toBe("nothing listens there");
    one.view.update(config, moved);
    expect(await objection(one.proof, two.proof.tokenFor(1n))).toBeUndefined();
  });

  test("loses its token with its id", async () => {
    const { ports, config } = await layOut();
    const [one, two] = [await startProving(1n, config), await startProving(2n, config)];
    await objection(one.proof, two.proof.tokenFor(1n));
    one.view.update(configOf({ 1: ports[1] }), undefined);
    one.view.update(configOf({ 1: ports[1], 2: ports[3] }), undefined);
    expect(await objection(one.proof, two.proof.tokenFor(1n))).toBe("nothing listens there");
  });

  test.for([
    ["in force", undefined],
    ["proposed, and then in force", undefined],
    ["proposed", "nothing listens there"],
    ["expected", "nothing listens there"],
  ] as const)("moves from an address that was %s: %s", async ([how, reason]) => {
    const { ports, config } = await layOut();
    const alone = configOf({ 1: ports[1] });
    const [one, two] = [await startProving(1n, alone), await startProving(2n, config)];
    if (how === "expected") one.view.expect([config.servers.get(2n)!]);
    else one.view.update(how === "in force" ? config : alone, config);
    const token = two.proof.tokenFor(1n);
    expect(await objection(one.proof, token)).toBeUndefined();
    if (how.includes("then")) one.view.update(config, undefined);
    one.view.update(configOf({ 1: ports[1], 2: ports[3] }), undefined);
    expect(await objection(one.proof, token)).toBe(reason);
  });

  test("is not confirmed at an address that it has lost during the call", async () => {
    const { ports, config } = await layOut();
    const [one, two] = [await startProving(1n, config), await startProving(2n, config)];
    const token = two.proof.tokenFor(1n);
    const pending = objection(one.proof, token);
    one.view.update(configOf({ 1: ports[1], 2: ports[3] }), undefined);
    expect(await pending).toBe("its address has changed");
    expect(await objection(one.proof, token)).toBe("nothing listens there");
  });

  test("is confirmed once its name resolves", async () => {
    const { ports, config } = await layOut();
    let error: Error | null = Object.assign(new Error("lookup"), { code: "ENOTFOUND" });
    const lookup: LookupFunction = (_name, _options, done) =>
      setImmediate(done, error, [{ address: "127.0.0.1", family: 4 }]);
    const one = await startProving(1n, configOf({ ...ports, 2: `two:${ports[2]}` }), { lookup });
    const token = (await startProving(2n, config)).proof.tokenFor(1n);
    expect(await objection(one.proof, token)).toBe("its name does not resolve (ENOTFOUND)");
    error = null;
    expect(await objection(one.proof, token)).toBeUndefined();
  });

  test("is admitted amid wrong claims, which share their calls", async () => {
    const { ports, config } = await layOut();
    const two = await startProving(2n, config);
    let calls = 0;
    const proxy = await listen((socket) => {
      calls += 1;
      socket.pipe(connect(ports[2], "127.0.0.1").on("error", vi.fn())).pipe(socket);
    });
    const one = await startProving(1n, configOf({ ...ports, 2: proxy }));
    const token = two.proof.tokenFor(1n);
    const wrong = Array.from({ length: 1000 }, (_, at) => objection(one.proof, `wrong ${at}`));
    expect(await objection(one.proof, token)).toContain("more than 256 connections");
    expect(await Promise.all(wrong)).not.toContain(undefined);
    expect([await objection(one.proof, token), calls]).toEqual([undefined, 2]);
  });

  test("gives a joiner a token that is void for the member with its id", async () => {
    const { ports, config } = await layOut();
    const two = await startProving(2n, configOf({ 2: ports[2] }));
    const token = two.proof.tokenFor(1n, "127.0.0.1:9");
    const one = await startProving(1n, config);
    expect(await objection(one.proof, token)).toContain("has not opened");
    expect(
      await objection(one.proof, two.proof.tokenFor(1n, `127.0.0.1:${ports[1]}`)),
    ).toBeUndefined();
  });
});

describe("a connection without a token", () => {
  async function objectionWith(accept: (socket: Socket) => void) {
    const { ports, config } = await layOut();
    await listen(accept, ports[2]);
    return objection((await startProving(1n, config)).proof);
  }

  test("is admitted only while an older server runs at the address", async () => {
    const { ports, config } = await layOut();
    const { proof } = await startProving(1n, config, { greetingTimeoutMs: 400 });
    expect(await objection(proof)).toBe("nothing listens there");
    let act = actOlder;
    await listen((socket) => act(socket), ports[2]);
    expect(await objection(proof)).toBeUndefined();
    expect(await objection(proof, "token")).toContain("without an answer");
    act = (socket) => socket.destroy();
    await expect.poll(() => objection(proof)).toContain("without an answer");
  });

  test("is admitted if a proxy delays the first connection to a ZooKeeper", async () => {
    let served = Promise.resolve();
    let count = 0;
    const serveInTurn = (socket: Socket): void => {
      served = served.then(() => new Promise((next) => actOlder(socket.on("close", () => next()))));
    };
    const accept = (socket: Socket) => setTimeout(serveInTurn, count++ === 0 ? 100 : 0, socket);
    expect(await objectionWith(accept)).toBeUndefined();
  });

  test("is refused if a proxy closes at once", async () => {
    expect(await objectionWith((socket) => socket.destroy())).toContain("without an answer");
  });

  test("is refused if a proxy closes when it finds its server down", async () => {
    const accept = (socket: Socket) => setTimeout(() => socket.resume().end(), 200);
    expect(await objectionWith(accept)).toContain("without an answer");
  });

  test("is refused if a slow proxy has been seen there", async () => {
    const { ports, config } = await layOut();
    let count = 0;
    const delaysMs = [0, 0, 0, 300];
    await listen((socket) => setTimeout(() => socket.resume().end(), delaysMs[count++]), ports[2]);
    const { proof } = await startProving(1n, config);
    await objection(proof);
    expect(await objection(proof)).toContain("without an answer");
  });

  test("is refused if another program answers", async () => {
    expect(await objectionWith((socket) => socket.pipe(socket))).toContain("another program");
  });

  test("is refused if the member is frozen", SLOW, async () => {
    expect(await objectionWith(vi.fn())).toBe("no response");
  });
});

test("another server's answer confirms nobody", async () => {
  const { ports, config } = await layOut();
  const one = await startProving(1n, configOf({ 1: ports[1], 2: ports[3] }));
  const three = await startProving(3n, config);
  expect(await objection(one.proof, three.proof.tokenFor(1n))).toBe("server 3 answers there");
  expect(await objection(one.proof, three.proof.tokenFor(1n))).toBe("server 3 answers there");
});

test.for([
  ["EHOSTUNREACH", "192.0.2.2", "192.0.2.2", undefined],
  ["ETIMEDOUT", "192.0.2.2", "::ffff:192.0.2.2", undefined],
  ["ETIMEDOUT", "192.0.2.2", "192.0.2.3", "ETIMEDOUT"],
  ["ETIMEDOUT", "192.0.2.1", "192.0.2.1", "ETIMEDOUT"],
  ["ETIMEDOUT", "127.0.0.2", "127.0.0.2", "ETIMEDOUT"],
  ["ECONNREFUSED", "192.0.2.2", "192.0.2.2", "nothing listens there"],
] as const)(
  "behind a firewall (%s at %s), a connection from %s",
  async ([code, host, ip, reason]) => {
    const { ports } = await layOut();
    const { proof } = await startProving(1n, configOf({ 1: ports[1], 2: `${host}:3888` }));
    const error = Object.assign(new Error(code), { code });
    const dial = vi
      .spyOn(plainTransport, "dial")
      .mockImplementation(() => new Socket().destroy(error));
    onTestFinished(() => dial.mockRestore());
    expect(await objection(proof, "token", ip)).toBe(reason);
  },
);

describe("the quorum port", () => {
  test.for([2n, ~2n])("passes on the id %s only with the member's token", async (sid) => {
    const { config } = await layOut();
    const [one, two] = [await startProving(1n, config), await startProving(2n, config)];
    expect(await getsAnswer(one.quorumPort, introductionOf(sid))).toBe(false);
    expect(await getsAnswer(one.quorumPort, introductionOf(sid, "other"))).toBe(false);
    expect(one.packet).not.toHaveBeenCalled();
    expect(one.proof.failures).toMatchObject([{ id: 2, stage: "proof" }]);
    const member = { ip: "127.0.0.1", server: 2n, port: "quorum" };
    expect(one.anomalies.note).toHaveBeenCalledWith("unproven", expect.anything(), member);
    expect(await getsAnswer(one.quorumPort, introductionOf(sid, two.proof.tokenFor(1n)))).toBe(
      true,
    );
  });

  test("passes on nothing that follows an unconfirmed id", async () => {
    const one = await startProving(1n, (await layOut()).config);
    const opening = Buffer.concat([introductionOf(2n), introductionOf(9n)]);
    expect(await getsAnswer(one.quorumPort, opening)).toBe(false);
  });

  test("believes every id with ensemble.joiners", async () => {
    const one = await startProving(1n, (await layOut()).config, { isOpen: true });
    expect(await getsAnswer(one.quorumPort, introductionOf(2n))).toBe(true);
  });
});

describe("the election port", () => {
  test("passes on the votes of a member that is asked to dial", async () => {
    const { config } = await layOut();
    const [one, two] = [await startProving(1n, config), await startProving(2n, config)];
    one.election.send(2n, { ...VOTE, zxid: 7n });
    await expect.poll(() => two.received.mock.lastCall).toMatchObject([1n, { zxid: 7n }]);
    expect(one.received.mock.lastCall).toMatchObject([2n, { zxid: 0n }]);
  });

  test("passes on the votes of an older member that waits for the first word", async () => {
    const { ports, config } = await layOut();
    await listen(actOlder, ports[2]);
    const one = await startProving(1n, config);
    one.election.send(2n, VOTE);
    const greeting = encodeElectionGreeting({ sid: 2n, address: "127.0.0.1:1" });
    await expect.poll(() => getsAnswer(one.electionPort, greeting)).toBe(true);
  });

  test.for([false, true])("ignores an unconfirmed vote (answered: %s)", async (takesJoiners) => {
    const one = await startProving(1n, (await layOut()).config, { takesJoiners });
    expect(await getsAnswer(one.electionPort, greetingOf(2n))).toBe(takesJoiners);
    expect(one.received).not.toHaveBeenCalled();
  });

  test("ignores a joiner's votes, also when a member gets its id", async () => {
    const { ports, config } = await layOut();
    const one = await startProving(1n, configOf({ 1: ports[1] }), { takesJoiners: true });
    const socket = connect(one.electionPort, "127.0.0.1").on("error", vi.fn()).resume();
    const opening = greetingOf(2n);
    socket.write(opening);
    await expect.poll(() => one.receivedUnproven).toHaveBeenCalled();
    one.view.update(config, undefined);
    socket.write(
      opening.subarray(encodeElectionGreeting({ sid: 2n, address: "127.0.0.1:1" }).length),
    );
    await expect.poll(() => socket.destroyed).toBe(true);
    expect(one.received).not.toHaveBeenCalled();
  });

  test.for([2, 3] as const)("keeps a connection only if its address stays (%i)", async (at) => {
    const { ports, config } = await layOut();
    const one = await startProving(1n, configOf({ 1: ports[1] }), { takesJoiners: true });
    one.view.expect([config.servers.get(2n)!]);
    const token = (await startProving(2n, config)).proof.tokenFor(1n);
    const socket = connect(one.electionPort, "127.0.0.1").on("error", vi.fn()).resume();
    socket.write(greetingOf(2n, { token }));
    await expect.poll(() => one.received).toHaveBeenCalled();
    one.view.expect([]);
    one.view.update(configOf({ 1: ports[1], 2: ports[at] }), undefined);
    await one.election.move({ host: "127.0.0.1", port: ports[1] }, `127.0.0.1:${ports[1]}`);
    one.election.send(2n, VOTE);
    await expect.poll(() => socket.destroyed || socket.bytesRead > 0).toBe(true);
    expect(socket.bytesRead > 0).toBe(at === 2);
  });

  test("ignores the votes at the address that a joiner announces", async () => {
    const { ports, config } = await layOut();
    const two = await startProving(2n, configOf({ 2: ports[2] }), { takesJoiners: true });
    const one = await startProving(1n, config);
    one.election.send(2n, VOTE);
    await expect.poll(() => one.received).toHaveBeenCalled();
    await expect.poll(() => two.receivedUnproven).toHaveBeenCalled();
    expect(two.received).not.toHaveBeenCalled();
  });
});
