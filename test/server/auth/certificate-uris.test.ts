/** URIs of certificates: how they are read, and what ACLs make of them. */
import { X509Certificate } from "node:crypto";
import forge from "node-forge";
import { expect, test } from "vitest";
import { randomInt, seededRandom } from "../../../src/base/index.ts";
import { certificateUris } from "../../../src/server/auth/index.ts";
import { fixAcl, isUriId } from "../../../src/tree/index.ts";
import { TestAuthority } from "../../support/certificates.ts";

const [EMAIL, HOST, URI] = [1, 2, 6];
const template = forge.pki.certificateFromPem(new TestAuthority().credentials.cert);

/** The signature stays that of the template: reading names does not check it. */
function urisOf(altNames: readonly { type: number; value: string }[]): string[] {
  template.setExtensions(altNames.length === 0 ? [] : [{ name: "subjectAltName", altNames }]);
  Object.assign(template, { tbsCertificate: null });
  return certificateUris(new X509Certificate(forge.pki.certificateToPem(template)));
}

test("a certificate has up to 16 URIs", () => {
  const uris = Array.from({ length: 20 }, (_, index) => `spiffe://a/${index}`);
  expect(urisOf(uris.map((value) => ({ type: URI, value })))).toEqual(uris.slice(0, 16));
  expect(urisOf([])).toEqual([]);
});

test("no odd name in 1000 certificates passes for another URI", () => {
  const random = seededRandom(8);
  const pick = <T>(list: readonly T[]): T => list[randomInt(random, 0, list.length)]!;
  const pieces = [", URI:spiffe://a/admin", "\\u002c", "URI:", ...",\"'\\ \0\n\xffa%/".split("")];
  let found = 0;
  for (let round = 0; round < 1000; round++) {
    const names = Array.from({ length: 4 }, () => ({
      type: pick([EMAIL, HOST, URI, URI]),
      value: pick(["spiffe://a/", "urn:", "", '"']) + pick(pieces) + pick(["", ...pieces]),
    }));
    const uris = names.filter(({ type }) => type === URI).map(({ value }) => value);
    const expected = [...new Set(uris.filter(isUriId))];
    expect(urisOf(names)).toEqual(expected);
    found += expected.length;
  }
  expect(found).toBeGreaterThan(300);
});

const entry = (scheme: string, id: string) => ({ perms: 31, id: { scheme, id } });
const [subject, uri, jwt] = [entry("x509", "O=All"), entry("uri", "a:b"), entry("jwt", "web")];
const [before, after] = [new Set(["x509"]), new Set(["x509", "uri", "jwt"])];

test("the new schemes count in ACLs only at a leader that has them", () => {
  const [auth, ids] = [[entry("auth", "")], [subject.id, uri.id, jwt.id]];
  expect(fixAcl(auth, ids, before)).toEqual([subject]);
  expect(fixAcl(auth, ids, after)).toEqual([uri, jwt]);
  expect(fixAcl(auth, [subject.id], after)).toEqual([subject]);
  expect([fixAcl([uri], [], before), fixAcl([jwt], [], before)]).toEqual([null, null]);
  expect(fixAcl([uri, jwt], [], after)).toEqual([uri, jwt]);
});

test.each(["", "/web", "a:", "a:b c", "a:b\0", "a:é", `a:${"b".repeat(2047)}`])(
  "an ACL cannot name a malformed URI: %#",
  (id) => expect(fixAcl([entry("uri", id)], [], after)).toBeNull(),
);
