/** The answer to a wrong password on a member that has the generated key. */
import { expect, test, vi } from "vitest";
import { ScriptedServer } from "../requests/scripted-server.ts";

test.each([
  ["stays wrong is answered", undefined, false],
  ["the leader's newest state accepts is passed on", "zookeeper", true],
] as const)("a password that %s", (_, kindAfterSync, isPassedOn) => {
  const server = new ScriptedServer(() => 0);
  const { sessionId } = server.clientWithSession();
  const { sessionKeys } = server.processor.authenticator;
  sessionKeys.notePeer({ hasSessionKeys: true, lacksKeyFile: true });
  sessionKeys.generated = () => ({ secret: Buffer.alloc(32), phase: "keyed", exempt: new Set() });
  const verify = vi.spyOn(sessionKeys, "verify").mockReturnValue(undefined);
  const other = server.client();
  other.connect(sessionId);
  expect(other.received).toEqual([]);
  verify.mockReturnValue(kindAfterSync);
  server.answerSync();
  expect(other.received).toEqual(isPassedOn ? ["closed"] : ["no session", "closed"]);
});
