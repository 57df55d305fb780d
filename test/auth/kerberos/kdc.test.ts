/** KDCs that fail or answer wrongly. `test/compat/kerberos.test.ts` has a real one. */
import { expect, test } from "vitest";
import { DerValue } from "../../../src/auth/kerberos/der-reader.ts";
import * as der from "../../../src/auth/kerberos/der-writer.ts";
import { askKdcs, errorCodeOf } from "../../../src/auth/kerberos/kdc-network.ts";
import { requestTicket } from "../../../src/auth/kerberos/kdc-requests.ts";
import { Usage } from "../../../src/auth/kerberos/key.ts";
import { DEFAULT_RULES } from "../../../src/auth/kerberos/krb5-conf.ts";
import { Message, seal, writeName } from "../../../src/auth/kerberos/records.ts";
import { kdcThat } from "./support/fake-kdc.ts";
import { NOW_MS, issue, named, newEntry } from "./support/realm.ts";

const { signal } = new AbortController();
const request = Buffer.from("request");

function refusing(code: number): Promise<string> {
  const error = der.message(Message.error, { 6: der.integer(code) });
  return kdcThat((socket) => socket.end(Buffer.of(0, 0, 0, error.length, ...error)));
}

test("passes over KDCs that are silent or out of service", async () => {
  const kdcs = [await kdcThat(() => null), await refusing(29), await refusing(6)];
  expect(errorCodeOf(await askKdcs(kdcs, request, signal))).toBe(6);
});

test("reports each KDC's failure in a temporary error", async () => {
  const closing = await kdcThat((socket) => socket.end());
  const web = await kdcThat((socket) => socket.end("HTTP/1.1 400"));
  const asked = askKdcs([closing, web], request, signal);
  await expect(asked).rejects.toHaveProperty("isTemporary", true);
  await expect(asked).rejects.toThrow(`${closing} (it closed the connection)`);
  await expect(asked).rejects.toThrow(`${web} (not a Kerberos response)`);
});

test("stops waiting at a signal", async () => {
  const stop = new AbortController();
  const asked = askKdcs([await kdcThat(() => stop.abort())], request, stop.signal);
  await expect(asked).rejects.toThrow("the request to the KDC was cancelled");
});

test("refuses an invalid address", async () => {
  await expect(askKdcs(["127.0.0.1:99999"], request, signal)).rejects.toThrow("host[:port]");
});

test.each([
  [1, "zookeeper/zk1", "belongs to another request"],
  [0, "zookeeper/zk2", "to be for zookeeper/zk1@A.TEST, found zookeeper/zk2@A.TEST"],
])("refuses an answer with a nonce off by %i, for %s", async (offset, service, reason) => {
  const granting = issue(newEntry("krbtgt/A.TEST"));
  const ask = async (_: string, bytes: Buffer): Promise<DerValue> => {
    const nonce = new DerValue(bytes).message(Message.ticketRequest).field(4).field(7).integer();
    const part = der.message(Message.ticketReplyPart, {
      2: der.integer(nonce + offset),
      9: der.text("A.TEST"),
      10: writeName(named(service)),
    });
    const sealed = seal(granting.sessionKey, Usage.ticketReply, part);
    return new DerValue(der.message(Message.ticketReply, { 6: sealed }));
  };
  const asked = requestTicket(
    { ask, wallMs: () => NOW_MS, rules: DEFAULT_RULES },
    granting,
    named("zookeeper/zk1"),
  );
  await expect(asked).rejects.toThrow(reason);
});
