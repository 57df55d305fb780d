/** The configuration keys for the identities of workloads: URIs of certificates, and tokens. */
import { text, type ConfigKey } from "./config-key.ts";

export const WORKLOAD_KEYS = [
  {
    name: "ensemble.ssl.uriIdentities",
    kind: "boolean",
    default: "false",
    doc: "Whether the URIs of client certificates are identities, of the scheme `uri`.",
  },
  text("ensemble.jwt.issuer", null, "The `iss` of accepted tokens. Enables the `jwt` scheme."),
  text(
    "ensemble.jwt.audience",
    null,
    "The name that tokens must have in `aud`. Give each ensemble its own.",
  ),
  text("ensemble.jwt.keys", null, "The issuer's public keys, as the text of a JSON Web Key Set."),
  text(
    "ensemble.jwt.keysFile",
    null,
    "A JWKS file, as an alternative to `keys`. It may change while the server runs.",
  ),
  text("ensemble.jwt.keysUrl", null, "A JWKS URL (HTTPS), as an alternative to `keys`."),
  text("ensemble.jwt.caFile", null, "CA bundle (PEM) for `keysUrl`, replacing the public CAs."),
  text("ensemble.jwt.bearerTokenFile", null, "A file with the bearer token for `keysUrl`."),
] as const satisfies readonly ConfigKey[];
