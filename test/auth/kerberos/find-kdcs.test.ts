import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { Krb5Conf, TicketSource, findKdcs } from "../../../src/auth/kerberos/index.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { nameServerWith } from "./support/name-server.ts";
import { NOW_MS, keytabOf, newEntry } from "./support/realm.ts";

const { signal } = new AbortController();
const ZONE = {
  "_kerberos._tcp.a.test": [
    { priority: 20, port: 750, name: "far.a.test" },
    { priority: 10, port: 88, name: "near.a.test" },
  ],
  "_kerberos._udp.b.test": [{ priority: 0, port: 88, name: "kdc.b.test" }],
  "_kerberos._tcp.closed.test": [{ priority: 0, port: 0, name: "." }],
  "_kerberos._tcp.broken.test": "failure",
} as const;

function fileWith(content: string | Buffer): string {
  const file = join(temporaryFolder(), "file");
  writeFileSync(file, content);
  return file;
}

async function find(realm: string, text = "") {
  const nameServers = [await nameServerWith(ZONE)];
  return findKdcs(new Krb5Conf(fileWith(text)), realm, { nameServers, signal });
}

test("the DNS gives the KDCs of a realm that lists none, by priority", async () => {
  expect(await find("A.TEST")).toEqual(["near.a.test:88", "far.a.test:750"]);
  expect(await find("B.TEST")).toEqual(["kdc.b.test:88"]);
  expect(await find("A.TEST", "[realms]\nA.TEST = {\nkdc = listed\n}")).toEqual(["listed"]);
});

test.each([
  ["A.TEST", "dns_lookup_kdc = false", false, "no KDC is known"],
  ["A.TEST", "dns_fallback = no", false, "no KDC is known"],
  ["CLOSED.TEST", "", false, "no KDC is known"],
  ["OTHER.TEST", "", false, "the SRV record _kerberos._tcp.OTHER.TEST"],
  ["BROKEN.TEST", "", true, "DNS lookup failed for the KDCs of BROKEN.TEST"],
])("%s with '%s' has no KDC; that may pass: %s", async (realm, line, isTemporary, reason) => {
  await expect(find(realm, `[libdefaults]\n${line}`)).rejects.toMatchObject({
    isTemporary,
    message: expect.stringContaining(reason),
  });
});

test.each([
  ["[realms]\nA.TEST = {\nkdc = https://proxy.test/\n}", ":5: [realms] A.TEST kdc has no effect"],
  ["default_tkt_enctypes = aes-sha2", ":3: [libdefaults] default_tkt_enctypes allows"],
])("a client's error names the line in %j", async (lines, reason) => {
  const configFile = fileWith(`[libdefaults]\ndns_lookup_kdc = false\n${lines}`);
  const keytab = fileWith(keytabOf(newEntry("alice")));
  const tickets = new TicketSource({ keytab, configFile }, () => NOW_MS, signal);
  await expect(tickets.ticketFor("zookeeper/one")).rejects.toThrow(reason);
});
