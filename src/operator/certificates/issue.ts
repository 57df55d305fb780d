/**
 * Issues certificates (RFC 5280), which `node:crypto` cannot do by itself. There are two kinds: a
 * root, and a certificate for both ends of a connection. All keys are on the curve P-256.
 */
import { X509Certificate, createHash, generateKeyPairSync, randomBytes, sign } from "node:crypto";
import type { KeyObject } from "node:crypto";
import { encodeDer, formatDerTime } from "../../base/index.ts";
import type { KeyStore } from "./stores.ts";

export interface CertificateRequest {
  /** The whole subject; at most 64 letters, digits, spaces and hyphens. */
  readonly commonName: string;
  readonly nowMs: number;
  readonly days: number;
}

const DAY_MS = 86_400_000;
/** Certificates are backdated by this much, to tolerate clock skew. */
const SKEW_MS = 3_600_000;

const Tag = {
  boolean: 0x01,
  integer: 0x02,
  bits: 0x03,
  bytes: 0x04,
  objectId: 0x06,
  text: 0x0c,
  shortTime: 0x17,
  time: 0x18,
  sequence: 0x30,
  set: 0x31,
  keyId: 0x80,
  dnsName: 0x82,
  version: 0xa0,
  extensions: 0xa3,
} as const;

const OBJECT_IDS = {
  ecdsaWithSha256: "2a8648ce3d040302",
  commonName: "550403",
  subjectKeyId: "551d0e",
  keyUsage: "551d0f",
  alternativeNames: "551d11",
  basicConstraints: "551d13",
  authorityKeyId: "551d23",
  extendedKeyUsage: "551d25",
  serverAuth: "2b06010505070301",
  clientAuth: "2b06010505070302",
} as const;

const TRUE = constant(Tag.boolean, "ff");
const VERSION_3 = encodeDer(Tag.version, constant(Tag.integer, "02"));
const NO_INTERMEDIATES = constant(Tag.integer, "00");
const SIGNS_CERTIFICATES_AND_LISTS = constant(Tag.bits, "0106");
const SIGNS_HANDSHAKES = constant(Tag.bits, "0780");
const ALGORITHM = sequence(objectId("ecdsaWithSha256"));

/** Creates a self-signed CA. */
export function issueRoot(request: CertificateRequest): KeyStore {
  return issue(request, null, [
    extension("basicConstraints", sequence(TRUE, NO_INTERMEDIATES), "critical"),
    extension("keyUsage", SIGNS_CERTIFICATES_AND_LISTS, "critical"),
  ]);
}

/** Creates a key and a certificate for host names. `root` is a result of `issueRoot()`. */
export function issueLeaf(
  request: CertificateRequest,
  hosts: readonly string[],
  root: KeyStore,
): KeyStore {
  const names = hosts.map((host) => encodeDer(Tag.dnsName, Buffer.from(host)));
  const rootId = encodeDer(Tag.keyId, keyIdOf(root.chain[0].publicKey));
  return issue(request, root, [
    extension("basicConstraints", sequence(), "critical"),
    extension("keyUsage", SIGNS_HANDSHAKES, "critical"),
    extension("extendedKeyUsage", sequence(objectId("serverAuth"), objectId("clientAuth"))),
    extension("alternativeNames", sequence(...names)),
    extension("authorityKeyId", sequence(rootId)),
  ]);
}

function issue(
  { commonName, nowMs, days }: CertificateRequest,
  root: KeyStore | null,
  extensions: readonly Buffer[],
): KeyStore {
  const { privateKey: key, publicKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const ownId = extension("subjectKeyId", encodeDer(Tag.bytes, keyIdOf(publicKey)));
  const body = sequence(
    VERSION_3,
    // The first byte keeps the serial number positive.
    encodeDer(Tag.integer, Buffer.of(1), randomBytes(15)),
    ALGORITHM,
    name(root === null ? commonName : root.chain[0].subject.slice("CN=".length)),
    sequence(time(nowMs - SKEW_MS), time(nowMs + days * DAY_MS)),
    name(commonName),
    publicKey.export({ type: "spki", format: "der" }),
    encodeDer(Tag.extensions, sequence(ownId, ...extensions)),
  );
  const signature = encodeDer(Tag.bits, Buffer.of(0), sign("sha256", body, root?.key ?? key));
  return { key, chain: [new X509Certificate(sequence(body, ALGORITHM, signature))] };
}

function extension(id: keyof typeof OBJECT_IDS, value: Buffer, mark?: "critical"): Buffer {
  return sequence(objectId(id), ...(mark ? [TRUE] : []), encodeDer(Tag.bytes, value));
}

function name(commonName: string): Buffer {
  const text = encodeDer(Tag.text, Buffer.from(commonName));
  return sequence(encodeDer(Tag.set, sequence(objectId("commonName"), text)));
}

/** Years before 2050 must have two digits. */
function time(ms: number): Buffer {
  const text = Buffer.from(formatDerTime(ms));
  const isShort = ms < Date.UTC(2050, 0);
  return isShort ? encodeDer(Tag.shortTime, text.subarray(2)) : encodeDer(Tag.time, text);
}

function keyIdOf(publicKey: KeyObject): Buffer {
  const bytes = publicKey.export({ type: "spki", format: "der" });
  return createHash("sha256").update(bytes).digest().subarray(0, 20);
}

function objectId(id: keyof typeof OBJECT_IDS): Buffer {
  return constant(Tag.objectId, OBJECT_IDS[id]);
}

function constant(tag: number, hex: string): Buffer {
  return encodeDer(tag, Buffer.from(hex, "hex"));
}

function sequence(...items: readonly Buffer[]): Buffer {
  return encodeDer(Tag.sequence, ...items);
}
