/**
 * Read-only mode on a real ensemble (`readonlymode.enabled`): a server that finds no quorum serves
 * reads to clients that accept read-only sessions.
 */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { connect } from "../../src/index.ts";
import { askFourLetterWord } from "../support/clients/four-letter-word.ts";
import { ErrorCode, OpCode } from "../../src/wire/index.ts";
import { FAILOVER } from "../support/ensemble/timing.ts";
import { RawClient, body, dataOf } from "./support/raw-client.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { eventually } from "../support/eventually.ts";

describe("A server without a quorum", () => {
  let ensemble: TestEnsemble;
  const survivor = 1;
  const others = [2, 3];

  const port = (): number => ensemble.clientPort(survivor);

  const mode = (): Promise<string> => askFourLetterWord("127.0.0.1", port(), "isro");

  beforeAll(async () => {
    ensemble = await TestEnsemble.start(3, { ...FAILOVER, "readonlymode.enabled": "true" });
  });

  afterAll(() => ensemble.dispose());

  test("serves reads to clients that accept read-only sessions, until the quorum is back", async () => {
    expect(await mode()).toBe("rw");
    const global = await RawClient.open(port(), { readOnly: true });
    expect(global.session.readOnly).toBe(false);
    await global.client.call(1, OpCode.create, body.create("/read", "me"));
    await ensemble.kill(others);
    await global.client.closed;
    await eventually("the server is in read-only mode", async () => (await mode()) === "ro");

    const { client, session } = await RawClient.open(port(), { readOnly: true });
    expect(session.readOnly).toBe(true);
    expect(session.timeoutMs).toBeGreaterThan(0);
    expect(dataOf(await client.call(1, OpCode.getData, body.read("/read", true)))).toBe("me");
    for (const [xid, type, write] of [
      [2, OpCode.create, body.create("/new")],
      [3, OpCode.setData, body.setData("/read", "x")],
      [4, OpCode.delete, body.pathVersion("/read")],
      [5, OpCode.sync, body.path("/")],
    ] as const) {
      expect((await client.call(xid, type, write)).err).toBe(ErrorCode.notReadOnly);
    }

    const said = await askFourLetterWord("127.0.0.1", port(), "srvr");
    expect(said).toContain("\nREAD-ONLY mode; serving only read-only clients\nLatency ");

    // The server closes all other connections without a reply, so that the clients try other
    // servers. That includes clients with a global session.
    for (const wanted of [
      {},
      { readOnly: undefined },
      { readOnly: true, sessionId: global.session.sessionId, password: global.session.password },
    ]) {
      await expect(RawClient.open(port(), wanted)).rejects.toThrow("closed");
    }
    const again = { readOnly: true, sessionId: session.sessionId, password: session.password };
    const back = await RawClient.open(port(), again);
    expect(back.session.sessionId).toBe(session.sessionId);
    await client.closed;
    const ending = await RawClient.open(port(), { readOnly: true });
    expect((await ending.client.call(1, OpCode.closeSession)).err).toBe(ErrorCode.ok);
    await ending.client.closed;

    for (const id of others) await ensemble.startServer(id);
    await back.client.closed;
    await ensemble.whenServing();
    expect(await mode()).toBe("rw");
    const resumed = await RawClient.open(port(), {
      sessionId: global.session.sessionId,
      password: global.session.password,
    });
    expect(resumed.session.sessionId).toBe(global.session.sessionId);
    expect((await resumed.client.call(1, OpCode.setData, body.setData("/read", "x"))).err).toBe(0);
    const gone = await RawClient.open(port(), again);
    expect(gone.session).toMatchObject({ sessionId: 0n, timeoutMs: 0 });
    await resumed.client.destroy();
  });

  test("is where the client library falls back to, until it can write again", async () => {
    const options = { readOnly: true, sessionTimeoutMs: 3000 };
    await using client = await connect(ensemble.connectString([survivor]), options);
    await client.create("/fallback", "kept");
    await ensemble.kill(others);
    await eventually("the client only reads", () => client.serverIsReadOnly);
    expect(String((await client.getData("/fallback")).data)).toBe("kept");
    await expect(client.delete("/fallback")).rejects.toMatchObject({ code: "notReadOnly" });
    expect(client.sessionSignal.aborted).toBe(true);
    await ensemble.startServer(others[0]!);
    await eventually("the client may write", () => !client.serverIsReadOnly);
    await client.delete("/fallback");
    expect(client.sessionSignal.aborted).toBe(false);
  });
});
