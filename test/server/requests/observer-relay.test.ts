/** The leader knows only which follower owns a session, and not which of its connections. */
import { expect, test } from "vitest";
import { ObserverRelay } from "../../../src/server/requests/observer-relay.ts";
import { HERE } from "../../../src/server/sessions/session-service.ts";
import { JuteWriter, OpCode, PacketType, writeForwardedRequest } from "../../../src/wire/index.ts";

const SESSION = 7n;
const [OBSERVER, OTHER] = [2, 4];

function createRelay() {
  const seen: string[] = [];
  const observerMaster = {
    learnerOf: (link: number) => ({ link, supports: { knowsHandOver: true } }),
  };
  const relay = new ObserverRelay({
    replica: {
      peer: { observerMaster },
      links: {
        send: ([to]: number[], { type }: { type: number }) =>
          seen.push(`${type === PacketType.sessionMoved ? "moved from" : "resumed at"} ${to}`),
      },
    },
    sessions: {
      movedAway: () => seen.push("moved from here"),
      connectionOf: () => undefined,
      revalidated: (_data: Buffer, _zxid: bigint, isOvertaken: boolean) =>
        seen.push(isOvertaken ? "closed here" : "resumed here"),
    },
    forward: ({ cxid }: { cxid: number }) => seen.push(`forwarded ${cxid}`),
  } as never);
  const request = (type: number, cxid: number): void => {
    const data = new JuteWriter(32);
    writeForwardedRequest(data, { sessionId: SESSION, cxid, type, body: Buffer.of() });
    relay.receive(OBSERVER, {
      type: PacketType.request,
      zxid: -1n,
      data: data.take(),
      authInfo: [],
    });
  };
  const consent = (): string[] => {
    const data = new JuteWriter(9);
    data.writeLong(SESSION);
    data.writeBool(true);
    const packet = { type: PacketType.revalidate, zxid: 1n, data: data.take(), authInfo: null };
    seen.length = 0;
    relay.answered(packet, packet.data);
    return seen.splice(0);
  };
  return { relay, request, consent, seen };
}

test.each([HERE, OTHER])(
  "earlier connections write no more once %i asks for their session",
  (owner) => {
    const { relay, request, seen } = createRelay();
    request(OpCode.createSession, 0);
    request(OpCode.delete, 1);
    relay.asked(SESSION, owner);
    expect(seen).toEqual(["forwarded 0", "forwarded 1", "moved from 2", "moved from here"]);
    request(OpCode.delete, 2);
    expect(seen).not.toContain("forwarded 2");
  },
);

test("a connection whose revalidation was overtaken here never writes", () => {
  const { relay, request, consent, seen } = createRelay();
  for (const owner of [HERE, OBSERVER, OTHER, OBSERVER]) relay.asked(SESSION, owner);
  expect(consent()).toEqual(["closed here"]);
  expect(consent().slice(-2)).toEqual(["resumed at 2", "moved from 2"]);
  request(OpCode.delete, 1);
  expect(seen).toEqual(["moved from 2"]);
  consent();
  expect(consent().at(-1)).toBe("resumed at 2");
  request(OpCode.delete, 2);
  expect(seen).toEqual(["forwarded 2"]);
});
