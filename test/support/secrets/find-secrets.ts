/**
 * Recognises secrets in the text of a log. Fixed secrets are found by their values, also when they
 * are encoded. Those that each run creates are found by their shapes.
 */

/** Passwords of the suites. One that is an ordinary word counts only behind its user. */
const PASSWORDS = [
  ...["very-secret", "correct-horse", "adminsecret", "bobsecret", "s3cret", "changeit"],
  ...["store-sesame", "operator-sesame", "secret-guess", "testpass", "mypassword"],
  ...["me:secret", "bob:secret", "other:secret", "you:password", "owner:password"],
  ...["super:test", "user:pw"],
];

/** The keys of ../disk-keys.ts. */
const DISK_KEYS = [1, 2, 3].map((number) => Buffer.alloc(32, number));

/** Matches bytes as text, in base64, in hexadecimal, and as JSON or `inspect` write a Buffer. */
function anyFormOf(secrets: readonly Buffer[]): RegExp {
  const forms = secrets.flatMap((bytes) => [
    // The boundaries keep a short password from matching inside a random name.
    `(?<![a-zA-Z0-9-])${bytes.toString()}\\b`,
    bytes.toString("base64").replaceAll("=", "").replaceAll("+", "\\+"),
    bytes.toString("hex").replaceAll(/..(?!$)/gu, "$& ?"),
    bytes.join(","),
  ]);
  return new RegExp(forms.join("|"), "u");
}

const PATTERNS = Object.entries({
  "a password": anyFormOf(PASSWORDS.map((password) => Buffer.from(password))),
  "a disk key": anyFormOf(DISK_KEYS),
  "the operator's password": /\boperator:[\w-]{32}(?![\w-])/u,
  "a field with a password": /pass(?:word|wd|phrase)\\?":(?:\\?"[\w+/-]|\{)/iu,
  // Audit records have the ACL that was set, as in ZooKeeper.
  "the digest of a password": /:(?:[\w+/]{27}|[\w+/]{43})=(?<!\tacl=\S*)/u,
  "a DIGEST-MD5 proof": /(?:response|rspauth)=[0-9a-f]{32}/u,
  "a private key": /PRIVATE KEY-----(?:\s|\\+[rn])*[\w+/]{40}|LS0tLS1CRUdJTiBQUklWQVRF/u,
  "a JSON web token": /eyJ[\w-]{8,}\.eyJ[\w-]{8,}\./u,
});

const CONTEXT_CHARACTERS = 150;

/** Returns the first place of each kind of secret in a log, with the text around it. */
export function findSecrets(log: string): string[] {
  return PATTERNS.flatMap(([kind, pattern]) => {
    const at = log.search(pattern);
    if (at === -1) return [];
    return `${kind}: ${log.slice(Math.max(0, at - CONTEXT_CHARACTERS), at + CONTEXT_CHARACTERS)}`;
  });
}
