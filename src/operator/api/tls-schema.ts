/** The schemas of `spec.tls` and `status.tls`. */
import { TLS_STAGES } from "./ensemble-status.ts";
import { choice, flag, group, objectName, text, whole, word } from "./json-schema.ts";
import type { JsonSchema } from "./json-schema.ts";

const WEEK_SECONDS = 604_800;

/**
 * Defaults that the schema leaves out. The API server would add them to every object, and an older
 * operator refuses an object with fields that it does not know.
 */
export const TLS_DEFAULTS = { caGeneration: 1, overlapSeconds: WEEK_SECONDS } as const;

const CLIENT_AUTHENTICATION = ["None", "Want", "Need"];

const SECRET =
  "The Secret with tls.crt, tls.key and ca.crt, as cert-manager writes it, in the " +
  "ensemble's namespace.";

const CLIENT = choice(
  "Rules for clients. Unless set, they may connect with or without TLS, and need no certificate.",
  {
    secretName: objectName(`${SECRET} Unless set, the ensemble's own authority is used.`),
    clientAuthentication: word(
      "Client certificates: None, Want (verified if sent) or Need.",
      CLIENT_AUTHENTICATION,
      "Need",
    ),
    plaintext: flag("Whether clients may also connect without encryption.", false),
  },
);

const QUORUM: JsonSchema = {
  ...choice("The certificate between members; from the ensemble's own authority unless set.", {
    secretName: objectName(SECRET),
  }),
  required: ["secretName"],
};

const DNS_NAME: JsonSchema = {
  ...text("A host name, which may begin with a wildcard."),
  pattern: "^([*][.])?([a-z0-9]([-a-z0-9]*[a-z0-9])?[.])*[a-z]([-a-z0-9]*[a-z0-9])?$",
  "x-expected": "a host name in lower case",
};

/** `spec.tls` */
export const TLS_SCHEMA: JsonSchema = group("Encryption of connections.", {
  enabled: {
    type: "boolean",
    description:
      "Whether members use TLS; client and quorum imply true. Unless set, a new ensemble gets " +
      "TLS, and an existing one keeps what it has.",
  },
  client: CLIENT,
  quorum: QUORUM,
  dnsNames: {
    type: "array",
    description: "More names for the own authority's certificate for clients.",
    maxItems: 64,
    items: DNS_NAME,
    "x-kubernetes-list-type": "atomic",
    "x-expected": "a list of at most 64",
  },
  caGeneration: whole(
    "Change this number to replace the ensemble's own authority; 1 unless set.",
    [1, 1_000_000],
  ),
  overlapSeconds: whole(
    "The time that clients get to trust a new authority, and again to leave the old one; a week " +
      "unless set.",
    [0, 2 * WEEK_SECONDS],
  ),
});

/** `status.tls` */
export const TLS_STATUS: JsonSchema = {
  type: "object",
  description: "The TLS that members are told to use; none if absent.",
  required: ["enabled", "stage", "clientAuthentication", "plaintext"],
  properties: {
    enabled: { type: "boolean", description: "Whether the stage moves towards Required." },
    stage: word(
      "Members have no TLS (Off), also accept it (Accepting), connect to each other with it " +
        "(Dialling), or accept nothing else from each other (Required).",
      TLS_STAGES,
    ),
    clientAuthentication: word("As in spec.tls.client.", CLIENT_AUTHENTICATION),
    plaintext: { type: "boolean", description: "As in spec.tls.client." },
  },
};
