/**
 * What a user can add to the container of a pod: variables, Secrets as files, and further volumes.
 * No field has a default, because an older operator refuses unknown fields.
 */
import {
  NAME_LENGTH_MAX,
  required,
  expecting,
  strictObject,
  flag,
  line,
  text,
  matching,
  objectName,
  optionalList,
  passThrough,
} from "./fields.ts";
import type { Value, Shape } from "./fields.ts";

/** The kinds of volumes that the pod security standard `restricted` allows. */
export const VOLUME_KINDS = [
  "configMap",
  "csi",
  "downwardAPI",
  "emptyDir",
  "ephemeral",
  "persistentVolumeClaim",
  "projected",
  "secret",
] as const;

/** Each Secret of `secrets` is a directory in this one. */
export const SECRETS_FOLDER = "/etc/ensemble-secrets";

const PATH_LENGTH_MAX = 1024;
const VALUE_LENGTH_MAX = 32_768;

const VOLUME_NAME = matching("The name of the volume.", 63, {
  pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$",
  expected: "a name of lower-case letters, digits and '-'",
});

const VARIABLE = strictObject("A variable, as in a container.", {
  name: required(
    matching("The name of the variable.", NAME_LENGTH_MAX, {
      pattern: "^[-._a-zA-Z][-._a-zA-Z0-9]*$",
      expected: "a name of letters, digits, '_', '-' and '.'",
    }),
  ),
  value: expecting("a string; put numbers in quotes", line("Its value.", VALUE_LENGTH_MAX)),
  valueFrom: passThrough("Where its value comes from, such as secretKeyRef."),
});

const SOURCE = passThrough("A source, as in a pod.");
const SOURCES = Object.fromEntries(VOLUME_KINDS.map((kind) => [kind, SOURCE]));

const VOLUME = strictObject("A volume with exactly one source, as in a pod.", {
  name: required(VOLUME_NAME),
  ...(SOURCES as Record<(typeof VOLUME_KINDS)[number], typeof SOURCE>),
});

const MOUNT = strictObject("A mount, as in a container.", {
  name: required(VOLUME_NAME),
  mountPath: required(
    matching("The mount path in the container.", PATH_LENGTH_MAX, {
      pattern: "^(/[^/:]+)+/?$",
      expected: "a path that begins with '/'",
    }),
  ),
  subPath: text("The part of the volume to mount. Its files are never updated.", PATH_LENGTH_MAX),
  readOnly: flag("Whether to mount read-only."),
});

/** The fields that every kind of pod can get. */
export const ADDITION_FIELDS = {
  env: optionalList("Environment variables.", VARIABLE, 64),
  secrets: optionalList(
    `Secrets to mount, as ${SECRETS_FOLDER}/<name>/<entry>.`,
    strictObject("A Secret.", { name: required(objectName("Its name, in the same namespace.")) }),
    64,
  ),
  volumes: optionalList("Additional volumes.", VOLUME, 64),
  volumeMounts: optionalList("Where these volumes are mounted.", MOUNT, 64),
};

export type PodAdditions = Shape<typeof ADDITION_FIELDS>;
export type AddedVariable = Value<typeof VARIABLE>;
export type AddedVolume = Value<typeof VOLUME>;
export type AddedMount = Value<typeof MOUNT>;
