/** Each input limit in docs/reference/server-limits.md is that of a constant in the code. */
import { readFileSync } from "node:fs";
import { maxHeaderSize } from "node:http";
import { expect, test } from "vitest";

/**
 * By the beginning of a row: the file and the name of a constant for each figure, in their order.
 */
const SOURCES: Readonly<Record<string, readonly (string | number)[]>> = {
  "a request,": ["wire/protocol DEFAULT_JUTE_MAX_BYTES"],
  "a transaction": ["wire/protocol TXN_BYTES_MAX"],
  "an ACL,": ["tree/access/acl EXPANDED_ENTRIES_MAX"],
  "a `uri`": ["tree/access/workload-ids LENGTH_MAX"],
  "the paths of a recursive": ["tree/writes/keeper-prepare REMOVAL_BYTES_MAX"],
  "the znodes that a request": ["tree/reads/reply-budget SEARCHED_NODES_MAX"],
  "the value of a quota": ["tree/quota-values QUOTA_BYTES_MAX"],
  "a new membership": [
    "tree/writes/next-config CONFIG_BYTES_MAX",
    "wire/quorum-config SERVERS_MAX",
    "zab/quorum VOTERS_MAX",
  ],
  "unanswered requests": ["server/clients/pending-requests PENDING_MAX"],
  "the identities": ["server/auth/client-authenticator IDS_BYTES_MAX"],
  "a DIGEST-MD5": ["auth/sasl/digest-md5-acceptor RESPONSE_BYTES_MAX"],
  "a Kerberos": ["auth/kerberos/gssapi-acceptor MESSAGE_BYTES_MAX"],
  "a JSON Web Token": ["server/auth/tokens/token-verifier TOKEN_BYTES_MAX"],
  "the URIs": ["server/auth/certificate-uris COUNT_MAX"],
  "the answer to a four": [
    "server/admin/four-letter-word-service ANSWER_LENGTH_MAX",
    "server/admin/four-letter-word-service ANSWER_TIME_MAX_MS",
  ],
  "reports in progress on": ["server/admin/four-letter-word-service STEPPED_ANSWERS_MAX"],
  "the headers": [maxHeaderSize],
  "a body": [
    "system/http/without-body BODY_BYTES_MAX",
    "system/http/without-body DROPPED_BYTES_MAX",
  ],
  "connections to the admin": ["server/admin/admin-server CONNECTIONS_MAX"],
  "connections to the metrics": ["server/metrics/metrics-endpoint CONNECTIONS_MAX"],
  "pipelined requests": ["system/http/one-at-a-time PIPELINED_MAX"],
  "long reports": ["server/steps/answer-sender LONG_ANSWERS_MAX"],
  "the wait for": ["server/steps/http-reader HTTP_READER_MS_MAX"],
  "a login to the console": ["console/http/console-server LOGIN_BYTES_MAX"],
  "a call of the console": [
    "console/http/run-call READER_BYTES_MAX",
    "console/http/run-call INPUT_BYTES_MAX",
  ],
  "JSON in": ["base/limits JSON_VALUES_MAX", "base/limits DEPTH_MAX"],
  "a greeting": ["server/peers/election-network GREETING_BYTES_MAX"],
  "a vote": ["wire/notification NOTIFICATION_BYTES_MAX"],
  "a login between": ["server/peers/login-channel LOGIN_BYTES_MAX"],
  "a packet on": ["wire/run RUN_BYTES_MAX"],
  "a packet from": ["server/feeds/feed INPUT_BYTES_MAX"],
  "the keys at": [
    "server/auth/tokens/load-keys RESPONSE_BYTES_MAX",
    "server/auth/tokens/load-keys FETCH_TIMEOUT_MS",
  ],
  "an answer of a KDC": ["auth/kerberos/kdc-network ANSWER_BYTES_MAX"],
  "a reply to the client": ["client/client-options replyBytesMax", "admin/connect-once BYTES_MAX"],
  "an answer to a command": ["admin/ask-word ANSWER_BYTES_MAX"],
  "an answer of the admin": ["system/read-stream ANSWER_BYTES_MAX"],
  "a member's report": ["operator/members/network-member-access ANSWER_BYTES_MAX"],
  "an answer of Kubernetes": [
    "kube/kube-responses RESPONSE_BYTES_MAX",
    "kube/kube-responses PAGE_VALUES_MAX",
    "kube/json-lines LINE_LENGTH_MAX",
  ],
  "a value in gzip": ["console/page/tree/value-forms DECOMPRESSED_BYTES_MAX"],
  "`zoo.cfg`": ["config/read-text-file CONFIG_FILE_BYTES_MAX"],
  "`java.env`": ["config/read-text-file CONFIG_FILE_BYTES_MAX"],
  "stores,": ["system/files/user-files USER_FILE_BYTES_MAX"],
  "the includes": [
    "auth/kerberos/krb5-conf FILES_MAX",
    "auth/kerberos/krb5-conf INCLUDE_DEPTH_MAX",
  ],
  "a file of [revocation": ["server/tls/read-revocation-lists CRL_FILE_BYTES_MAX"],
  "the iterations": ["server/tls/pkcs12-ciphers ROUNDS_MAX"],
  "the YAML": ["operator/api/parse-ensemble YAML_BYTES_MAX"],
  "YAML with": [
    "base/limits YAML_VALUES_MAX",
    "base/limits DEPTH_MAX",
    "base/limits ALIAS_TEXT_BYTES_MAX",
  ],
  "a value for": ["wire/protocol TXN_BYTES_MAX"],
  "a line of a script": ["cli/shared/read-text-lines LINE_BYTES_MAX"],
  "an import,": ["subtree/subtree-format NODES_MAX"],
  "a record of a log": ["wire/protocol TXN_BYTES_MAX"],
  "a block of Snappy": ["storage/snapshots/snappy-stream-format SNAPPY_BLOCK_BYTES_MAX"],
  "a segment": ["backup/stores/store OBJECT_BYTES_MAX"],
};

const UNITS: Partial<Record<string, number>> = {
  KiB: 2 ** 10,
  MiB: 2 ** 20,
  GiB: 2 ** 30,
  seconds: 1000,
};

/** Reads a product of numbers from the source, so that a constant need not be exported for this. */
function valueOf(source: string | number): number {
  if (typeof source === "number") return source;
  const [file = "", name = ""] = source.split(" ");
  const text = readFileSync(`src/${file}.ts`, "utf8");
  const product = new RegExp(String.raw`\b${name}(?: =|:) (\d[\dxf_ *]*)[;,]`, "u").exec(text)?.[1];
  if (product === undefined) throw new Error(`src/${file}.ts has no number ${name}`);
  const factors = product.replaceAll("_", "").split(" * ");
  const powers = factors.map((factor) => factor.split(" ** ").map(Number));
  return powers.reduce((all, [base = 0, power = 1]) => all * base ** power, 1);
}

function figuresIn(cells: string): number[] {
  const figures = cells.matchAll(/(?<!status |[\w,])(\d[\d,]*) ?(\w*)/gu);
  return Array.from(figures, ([, digits = "", unit = ""]) => {
    return Number(digits.replaceAll(",", "")) * (UNITS[unit] ?? 1);
  });
}

test("the page states the limits of the code", () => {
  const [, inputs = ""] = readFileSync("docs/reference/server-limits.md", "utf8").split(/^## /mu);
  const rows = Array.from(inputs.matchAll(/^\| ([^|]+)\|(.*)$/gmu), ([, input = "", rest = ""]) => {
    const start = Object.keys(SOURCES).find((each) => input.startsWith(each));
    return [start ?? input, figuresIn(rest)] as const;
  });
  const stated = rows.filter(([, figures]) => figures.length > 0);
  const coded = Object.entries(SOURCES).map(([start, sources]) => [start, sources.map(valueOf)]);
  expect(stated).toEqual(coded);
});
