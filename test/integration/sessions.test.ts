/**
 * Sessions on a real ensemble: they outlive connections and servers, expire after their timeout,
 * and belong to one connection at a time.
 */
import { appendFileSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import type { SessionState } from "../../src/client/index.ts";
import { CreateMode, ErrorCode, EventType, OpCode } from "../../src/wire/index.ts";
import type { ConnectResponse } from "../../src/wire/index.ts";
import { connect } from "../support/strict-client.ts";
import { RawClient, body, connectRequest, dataOf, eventOf, request } from "./support/raw-client.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";

const TICK_MS = 500;
const MIN_TIMEOUT_MS = 2 * TICK_MS;
const MAX_TIMEOUT_MS = 20 * TICK_MS;

describe("A session", () => {
  let ensemble: TestEnsemble;
  let leader: number;
  let followers: number[];
  let nodeNumber = 0;

  beforeAll(async () => {
    // The leader must stay the same although a test freezes it.
    const timing = { tickTime: TICK_MS, syncLimit: 10, "ensemble.election.timeout": 0 };
    ensemble = await TestEnsemble.start(3, timing);
    leader = await ensemble.whenLed();
    followers = await ensemble.followers();
  });

  afterAll(() => ensemble.dispose());

  const port = (id: number): number => ensemble.clientPort(id);

  const newPath = (): string => {
    nodeNumber += 1;
    return `/node-${nodeNumber}`;
  };

  /** Returns the fields of a ConnectRequest with which a client resumes its session. */
  const again = ({ sessionId, password }: ConnectResponse, lastZxidSeen = 0n) => ({
    sessionId,
    password,
    lastZxidSeen,
  });

  const createEphemeral = async (client: RawClient, path: string): Promise<void> => {
    const flags = CreateMode.ephemeral;
    const reply = await client.call(1, OpCode.create, body.create(path, "", flags));
    expect(reply.err).toBe(ErrorCode.ok);
  };

  test("gets a timeout between 2 and 20 ticks", async () => {
    for (const id of [leader, followers[0]!]) {
      for (const [wanted, granted] of [
        [0, MIN_TIMEOUT_MS],
        [-1, MIN_TIMEOUT_MS],
        [3210, 3210],
        [1e9, MAX_TIMEOUT_MS],
      ] as const) {
        const { client, session } = await RawClient.open(port(id), { timeoutMs: wanted });
        expect(session.timeoutMs).toBe(granted);
        await client.destroy();
      }
    }
  });

  test("can move to another server, and keeps its ephemeral nodes", async () => {
    const path = newPath();
    const { client, session } = await RawClient.open(port(followers[0]!));
    await createEphemeral(client, path);
    await client.destroy();
    for (const id of [followers[1]!, leader, followers[0]!]) {
      const opened = await RawClient.open(port(id), again(session));
      expect(opened.session).toMatchObject({
        sessionId: session.sessionId,
        password: session.password,
      });
      await opened.client.call(2, OpCode.sync, body.path("/"));
      expect((await opened.client.call(3, OpCode.exists, body.read(path))).err).toBe(0);
      expect((await opened.client.call(4, OpCode.setData, body.setData(path, "x"))).err).toBe(0);
      await opened.client.destroy();
    }
  });

  test("cannot be resumed with a wrong password, and the connection is closed", async () => {
    const { client, session } = await RawClient.open(port(leader));
    for (const id of ensemble.ids) {
      const wrong = await RawClient.open(port(id), {
        sessionId: session.sessionId,
        password: Buffer.alloc(16, 7),
      });
      expect(wrong.session).toMatchObject({
        sessionId: 0n,
        timeoutMs: 0,
        password: Buffer.alloc(16),
      });
      await wrong.client.closed;
    }
    expect((await client.call(1, OpCode.exists, body.read("/"))).err).toBe(ErrorCode.ok);
    await client.destroy();
  });

  test("expires when its client disappears, and its ephemeral nodes are deleted", async () => {
    const path = newPath();
    const watching = await RawClient.open(port(followers[1]!));
    const dying = await RawClient.open(port(followers[0]!), { timeoutMs: MIN_TIMEOUT_MS });
    const lastRequestMs = performance.now();
    await createEphemeral(dying.client, path);
    await dying.client.destroy();
    await watching.client.call(1, OpCode.sync, body.path("/"));
    await watching.client.call(2, OpCode.exists, body.read(path, true));
    expect(eventOf(await watching.client.next())).toEqual({ type: EventType.nodeDeleted, path });
    expect(performance.now() - lastRequestMs).toBeGreaterThan(MIN_TIMEOUT_MS - 100);
    expect(performance.now() - lastRequestMs).toBeLessThan(15_000);
    for (const id of ensemble.ids) {
      const late = await RawClient.open(port(id), again(dying.session));
      expect(late.session.sessionId).toBe(0n);
      await late.client.closed;
    }
    await watching.client.destroy();
  });

  test("expires when its connected client is silent, and the connection is closed", async () => {
    const silent = await Promise.all(
      ensemble.ids.map((id) => RawClient.open(port(id), { timeoutMs: MIN_TIMEOUT_MS })),
    );
    for (const { client } of silent) {
      await client.closed;
      expect(client.unreadCount).toBe(0);
    }
  });

  test("stays alive by pings alone, through any server", async () => {
    const clients = await Promise.all(
      ensemble.ids.map((id) => RawClient.open(port(id), { timeoutMs: 4 * TICK_MS })),
    );
    for (let n = 0; n < 32; n++) {
      await sleep(TICK_MS / 4);
      for (const { client } of clients) await client.call(-2, OpCode.ping);
    }
    for (const { client } of clients) {
      expect((await client.call(1, OpCode.create, body.create(newPath()))).err).toBe(0);
      await client.destroy();
    }
  });

  test("loses its ephemeral nodes when it is closed", async () => {
    const path = newPath();
    const { client, session } = await RawClient.open(port(followers[0]!));
    const watching = await RawClient.open(port(leader));
    await createEphemeral(client, path);
    await watching.client.call(1, OpCode.exists, body.read(path, true));
    expect((await client.call(2, OpCode.closeSession)).err).toBe(ErrorCode.ok);
    await client.closed;
    expect(eventOf(await watching.client.next())).toEqual({ type: EventType.nodeDeleted, path });
    const late = await RawClient.open(port(followers[0]!), again(session));
    expect(late.session.sessionId).toBe(0n);
    await watching.client.destroy();
  });

  test("closes its old connection when it is resumed on the same server", async () => {
    for (const id of [leader, followers[0]!]) {
      const old = await RawClient.open(port(id));
      const { client, session } = await RawClient.open(port(id), again(old.session));
      await old.client.closed;
      expect(session.sessionId).toBe(old.session.sessionId);
      expect((await client.call(1, OpCode.create, body.create(newPath()))).err).toBe(0);
      await client.destroy();
    }
  });

  test("ignores requests on its old connection after it has moved to another server", async () => {
    for (const [from, to] of [
      [followers[0]!, leader],
      [leader, followers[0]!],
      [followers[0]!, followers[1]!],
    ] as const) {
      const path = newPath();
      const old = await RawClient.open(port(from));
      const { client } = await RawClient.open(port(to), again(old.session));
      old.client.write(request(1, OpCode.create, body.create(path)));
      await old.client.closed;
      expect(old.client.unreadCount).toBe(0);
      expect((await client.call(1, OpCode.exists, body.read(path))).err).toBe(ErrorCode.noNode);
      expect((await client.call(2, OpCode.create, body.create(path))).err).toBe(ErrorCode.ok);
      await client.destroy();
    }
  });

  // Some clients number their requests from 1 again on every connection.
  test("does not mix up requests of its old and new connection that have the same xid", async () => {
    const [path, other] = [newPath(), newPath()];
    const old = await RawClient.open(port(leader));
    await old.client.call(1, OpCode.create, body.create(path, "first"));
    await ensemble.pause(followers);
    old.client.write(
      Buffer.concat([
        request(2, OpCode.create, body.create(other, "of the old connection")),
        request(3, OpCode.setData, body.setData(path, "of the old connection")),
      ]),
    );
    await sleep(100);
    await old.client.destroy();
    const { client } = await RawClient.open(port(leader), again(old.session));
    client.write(
      Buffer.concat([
        request(2, OpCode.setData, body.setData(path, "mine")),
        request(3, OpCode.getData, body.read(path)),
        request(4, OpCode.create, body.create(path)),
      ]),
    );
    await sleep(100);
    for (const id of followers) ensemble.resume(id);
    const [set, read, create] = await client.take(3);
    expect(set).toMatchObject({ xid: 2, err: ErrorCode.ok });
    expect(read).toMatchObject({ xid: 3, err: ErrorCode.ok });
    expect(dataOf(read!)).toBe("mine");
    expect(create).toMatchObject({ xid: 4, err: ErrorCode.nodeExists });
    await client.destroy();
  });

  test("survives a pause of the leader that is longer than its timeout", async () => {
    const timeoutMs = 4 * TICK_MS;
    const clients: { client: RawClient; path: string }[] = [];
    for (const id of ensemble.ids) {
      const { client } = await RawClient.open(port(id), { timeoutMs });
      const path = newPath();
      await createEphemeral(client, path);
      clients.push({ client, path });
    }
    await ensemble.pause(leader);
    for (const endMs = performance.now() + 1.5 * timeoutMs; performance.now() < endMs;) {
      for (const { client } of clients) client.write(request(-2, OpCode.ping));
      await sleep(TICK_MS / 2);
    }
    ensemble.resume(leader);
    for (const { client, path } of clients) {
      client.write(request(7, OpCode.setData, body.setData(path, "alive")));
      let reply = await client.next();
      while (reply.xid === -2) reply = await client.next();
      expect(reply).toMatchObject({ xid: 7, err: ErrorCode.ok });
      await client.destroy();
    }
    expect(await ensemble.whenLed()).toBe(leader);
  });

  test("does not confuse the requests of two connections that both claim it", async () => {
    const [from, to] = followers as [number, number];
    const [path, other] = [newPath(), newPath()];
    const old = await RawClient.open(port(from));
    await old.client.call(1, OpCode.create, body.create(path));
    const { client } = await RawClient.open(port(to), again(old.session));
    await ensemble.pause(from);
    old.client.write(request(2, OpCode.setData, body.setData(path, "of the old connection")));
    const reply = await client.call(2, OpCode.create, body.create(other));
    expect(reply.err).toBe(ErrorCode.ok);
    ensemble.resume(from);
    await old.client.closed;
    expect(old.client.unreadCount).toBe(0);
    expect(dataOf(await client.call(3, OpCode.getData, body.read(path)))).toBe("");
    expect(ensemble.process(from).hasExited()).toBe(false);
    await client.destroy();
  });

  test("may be used at once, before the server has confirmed it", async () => {
    for (const id of [leader, followers[0]!]) {
      const client = await RawClient.dial(port(id));
      const path = newPath();
      client.write(
        Buffer.concat([
          connectRequest(),
          request(1, OpCode.create, body.create(path, "early")),
          request(2, OpCode.getData, body.read(path)),
        ]),
      );
      expect((await client.connectResponse()).timeoutMs).toBe(MAX_TIMEOUT_MS);
      const [created, read] = await client.take(2);
      expect(created).toMatchObject({ xid: 1, err: ErrorCode.ok });
      expect(dataOf(read!)).toBe("early");
      await client.destroy();
    }
  });

  test("is refused by a server that is behind the last zxid of the client", async () => {
    const { client } = await RawClient.open(port(leader));
    const { zxid } = await client.call(1, OpCode.create, body.create(newPath()));
    const ahead = await RawClient.dial(port(followers[0]!));
    ahead.write(connectRequest({ lastZxidSeen: zxid + 1000n }));
    await ahead.closed;
    expect(ahead.unreadCount).toBe(0);
    await client.destroy();
  });

  test("survives the death of the leader", async () => {
    const states: SessionState[] = [];
    const path = newPath();
    const client = await connect(ensemble.connectString(), {
      sessionTimeoutMs: 5 * TICK_MS,
    });
    client.onState((state) => {
      states.push(state);
    });
    const { sessionId } = client;
    await client.create(path, "", { mode: "ephemeral" });
    const victim = await ensemble.whenLed();
    await ensemble.kill(victim);
    await ensemble.startServer(victim);
    await ensemble.whenServing();
    // After the whole timeout, only pings to the new leader can have kept the session alive.
    await sleep(client.sessionTimeoutMs);
    expect(await client.exists(path)).toMatchObject({ ephemeralOwner: sessionId });
    expect(client.sessionId).toBe(sessionId);
    expect(states).not.toContain("expired");
    await client.close();
  });
});

test("A member without the others' key file calls only an ended session expired", async () => {
  const ensemble = await TestEnsemble.layOut(3, { maxSessionTimeout: 300_000 });
  onTestFinished(() => ensemble.dispose());
  const keys = `${ensemble.folder}/keys`;
  writeFileSync(keys, "a".repeat(64));
  for (const id of [1, 2])
    appendFileSync(ensemble.member(id).zooCfgPath, `\nensemble.session.keyFile=${keys}\n`);
  await ensemble.start("ensemble");
  const { session } = await RawClient.open(ensemble.clientPort(1), { timeoutMs: 300_000 });
  const resume = (id: number) =>
    RawClient.open(ensemble.clientPort(id), {
      sessionId: session.sessionId,
      password: session.password,
    });
  await expect(resume(3)).rejects.toThrow("closed");
  await ensemble.stop(3);
  await ensemble.start("ensemble", 3);
  await expect(resume(3)).rejects.toThrow("closed");
  await (await resume(2)).client.call(1, OpCode.closeSession);
  await expect.poll(async () => (await resume(3)).session.timeoutMs).toBe(0);
});
