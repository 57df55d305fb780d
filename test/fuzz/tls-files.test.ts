/**
 * Damaged certificates, keys, stores and revocation lists. A file is refused with a ConfigError,
 * or else everything works that a running server does with it: an error there would end the server.
 */
import type { X509Certificate } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { ConfigError, parseQuorumTls } from "../../src/config/index.ts";
import { describeNames } from "../../src/server/tls/certificate-names.ts";
import {
  chainExpiryMs,
  findTlsProblems,
  findMemberProblems,
} from "../../src/server/tls/tls-problems.ts";
import { revokes } from "../../src/server/tls/revocation-lists.ts";
import { loadTlsFiles, type TlsFiles } from "../../src/server/tls/tls-files.ts";
import { scaled } from "../support/scale.ts";
import { findSecrets } from "../support/secrets/find-secrets.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { FUZZING, fuzz, type Damage } from "./support/fuzz.ts";

const read = (name: string) =>
  readFileSync(join(import.meta.dirname, "../fixtures/tls/fuzz", name));
const [key, cert] = [read("key.pem"), read("cert.pem")];
const good = { keys: Buffer.concat([key, cert]), trust: read("ca.pem"), lists: read("crl.pem") };

/** Damages the DER inside a PEM section. */
function inside(pem: Buffer, damage: Damage): Buffer {
  const [begin, ...lines] = pem.toString().trim().split("\n");
  const end = lines.pop();
  const body = damage(Buffer.from(lines.join(""), "base64")).toString("base64");
  return Buffer.from([begin, ...(body.match(/.{1,64}/gu) ?? []), end, ""].join("\n"));
}

/** Returns a function that loads the good files, with other content in one of them. */
function loaderOf(file: keyof typeof good): (content: Buffer) => TlsFiles {
  const folder = temporaryFolder();
  for (const [name, bytes] of Object.entries(good)) writeFileSync(join(folder, name), bytes);
  const lines = `ssl.quorum.keyStore.location=${folder}/keys
ssl.quorum.keyStore.password=changeit
ssl.quorum.trustStore.location=${folder}/trust
ensemble.ssl.quorum.crlFile=${folder}/lists`;
  const settings = parseQuorumTls(lines, "zoo.cfg");
  return (content) => {
    writeFileSync(join(folder, file), content);
    return loadTlsFiles(settings, { nowMs: Date.UTC(2030, 0) });
  };
}

function use(files: TlsFiles): void {
  findTlsProblems(files, Date.UTC(2030, 0));
  findMemberProblems(files, ["one", "127.0.0.1"]);
  const times = [
    chainExpiryMs(files),
    ...files.lists.flatMap((one) => [one.startsAtMs, one.endsAtMs]),
  ];
  for (const certificate of [...files.keys.flatMap(({ chain }) => chain), ...files.trusted]) {
    describeNames(certificate);
    for (const list of files.lists) revokes(list, certificate);
    times.push(certificate.validFromDate.getTime(), certificate.validToDate.getTime());
  }
  expect(times.filter(Number.isNaN)).toEqual([]);
}

test.for<[string, keyof typeof good, (damage: Damage) => Buffer]>([
  ["PEM text", "keys", (damage) => damage(good.keys)],
  ["key", "keys", (damage) => Buffer.concat([inside(key, damage), cert])],
  ["certificate", "keys", (damage) => Buffer.concat([key, inside(cert, damage)])],
  ["issuer in a chain", "keys", (damage) => Buffer.concat([good.keys, inside(good.trust, damage)])],
  ["PKCS12 store", "keys", (damage) => damage(read("store.p12"))],
  ["JKS store", "keys", (damage) => damage(read("store.jks"))],
  ["authority", "trust", (damage) => inside(good.trust, damage)],
  ["revocation list", "lists", (damage) => inside(good.lists, damage)],
])("a damaged %s is refused clearly, or can be used", FUZZING, async ([, file, make]) => {
  const load = loaderOf(file);
  use(load(make((bytes) => bytes)));
  await fuzz(scaled(300), (damage) => {
    try {
      use(load(make(damage)));
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      expect(error.message).toMatch(/^zoo\.cfg:\d: .*expected /u);
      expect(findSecrets(error.message)).toEqual([]);
    }
  });
});

test("a certificate with an odd name is read, and one that cannot be read counts as revoked", () => {
  const load = loaderOf("trust");
  const sequence = 0x30;
  const retag: Damage = (der) => Buffer.from(der.with(der.indexOf("authority") - 2, sequence));
  const files = load(inside(good.trust, retag));
  expect(findTlsProblems(files, Date.UTC(2030, 0))).toEqual([]);
  expect(revokes(files.lists[0]!, files.trusted[0]!)).toBe(false);
  // OpenSSL accepts a length that is left open.
  const unreadable = Object.create(files.trusted[0]!, {
    raw: { value: Buffer.from([sequence, 0x80]) },
  }) as X509Certificate;
  expect(revokes(files.lists[0]!, unreadable)).toBe(true);
});
