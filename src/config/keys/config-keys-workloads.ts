/** The configuration keys for the identities of workloads: URIs of certificates, and tokens. */
import type { ConfigKey } from "./config-key.ts";

const TOKEN_TEXTS = {
  issuer: "The `iss` of accepted tokens. Enables the `jwt` scheme.",
  audience: "The name that tokens must have in `aud`. Give each ensemble its own.",
  keys: "The issuer's public keys, as the text of a JSON Web Key Set.",
  keysFile: "A JWKS file, as an alternative to `keys`. It may change while the server runs.",
  keysUrl: "A JWKS URL (HTTPS), as an alternative to `keys`.",
  caFile: "CA bundle (PEM) for `keysUrl`, replacing the public CAs.",
  bearerTokenFile: "A file with the bearer token for `keysUrl`.",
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
