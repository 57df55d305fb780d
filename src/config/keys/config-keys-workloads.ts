/** The configuration keys for the identities of workloads: URIs of certificates, and tokens. */
import type { ConfigKey } from "./config-key.ts";

const TOKEN_TEXTS = {
  issuer: "The `iss` of accepted tokens. It switches the scheme `jwt` on.",
  audience: "The name that tokens must have in `aud`. Give each ensemble its own.",
  keys: "The issuer's public keys, as the text of a JSON Web Key Set.",
  keysFile: "A file with these keys instead. It may change while the server runs.",
  keysUrl: "An HTTPS URL of these keys instead.",
  caFile: "The authorities to trust for that URL (PEM), instead of the public ones.",
  bearerTokenFile: "A file with the token that the server presents to that URL.",
};

export const WORKLOAD_KEYS: readonly ConfigKey[] = [
  {
    name: "ensemble.ssl.uriIdentities",
    kind: "boolean",
    default: "false",
    doc: "Whether the URIs of client certificates are identities, of the scheme `uri`.",
  },
  ...Object.entries(TOKEN_TEXTS).map(([name, doc]): ConfigKey => ({
    name: `ensemble.jwt.${name}`,
    kind: "text",
    default: null,
    doc,
  })),
];
