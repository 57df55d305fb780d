/** The schemas of `spec.tls` and `status.tls`. */
import {
  NAME_LENGTH_MAX,
  required,
  withDefault,
  open,
  strictObject,
  group,
  flag,
  intRange,
  matching,
  enumOf,
  objectName,
  optionalList,
} from "./fields.ts";

const WEEK_SECONDS = 604_800;

/**
 * Defaults that the schema leaves out. The API server would add them to every object, and an older
 * operator refuses an object with fields that it does not know.
 */
export const TLS_DEFAULTS = { caGeneration: 1, overlapSeconds: WEEK_SECONDS } as const;

/** The stages from plaintext to TLS-only between members, in order. */
export const TLS_STAGES = ["Off", "Accepting", "Dialling", "Required"] as const;
export type TlsStage = (typeof TLS_STAGES)[number];

const CLIENT_AUTHENTICATION = ["None", "Want", "Need"] as const;

const SECRET =
  "The Secret with tls.crt, tls.key and ca.crt, as cert-manager writes it, in the " +
  "ensemble's namespace.";

const CLIENT = strictObject(
  "Client TLS. If unset, clients may connect with or without TLS, and need no certificate.",
  {
    secretName: objectName(`${SECRET} If unset, the ensemble's own CA is used.`),
    clientAuthentication: withDefault(
      enumOf("mTLS for clients: None, Want (verified if sent) or Need.", CLIENT_AUTHENTICATION),
      "Need",
    ),
    plaintext: withDefault(flag("Whether clients may also connect without encryption."), false),
  },
);

const QUORUM = strictObject(
  "The certificate between members. By default, the ensemble's own CA issues it.",
  {
    secretName: required(objectName(SECRET)),
  },
);

const DNS_NAME = matching("A host name, which may begin with a wildcard.", NAME_LENGTH_MAX, {
  pattern: "^([*][.])?([a-z0-9]([-a-z0-9]*[a-z0-9])?[.])*[a-z]([-a-z0-9]*[a-z0-9])?$",
  expected: "a host name in lower case",
});

/** `spec.tls` */
export const TLS_SCHEMA = group("TLS for client and quorum connections.", {
  enabled: flag(
    "Whether members use TLS; client and quorum imply true. If unset, a new ensemble gets " +
      "TLS, an imported one once the old servers are gone, and any other keeps what it has.",
  ),
  client: CLIENT,
  quorum: QUORUM,
  dnsNames: optionalList(
    "Extra DNS names (SANs) for the client-facing certificate from the ensemble's own CA.",
    DNS_NAME,
    64,
  ),
  caGeneration: intRange(
    "Change this number to rotate the ensemble's own CA. Defaults to 1.",
    [1, 1_000_000],
  ),
  overlapSeconds: intRange(
    "During CA rotation, the time that clients get to trust the new CA, and again to stop " +
      "using the old one. Defaults to a week.",
    [0, 2 * WEEK_SECONDS],
  ),
});

/** `status.tls` */
export const TLS_STATUS = open("The members' current TLS settings; absent without TLS.", {
  enabled: required(flag("Whether the stage moves towards Required.")),
  stage: required(
    enumOf(
      "Members have no TLS (Off), also accept it (Accepting), connect to each other with it " +
        "(Dialling), or accept nothing else from each other (Required).",
      TLS_STAGES,
    ),
  ),
  clientAuthentication: required(enumOf("As in spec.tls.client.", CLIENT_AUTHENTICATION)),
  plaintext: required(flag("As in spec.tls.client.")),
});
