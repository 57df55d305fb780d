/**
 * The schema of `spec.storage`: the volumes of members. A change that cannot be carried out is
 * refused at once, instead of after half of the members.
 */
import * as v from "valibot";
import {
  required,
  withDefault,
  strictObject,
  group,
  matching,
  enumOf,
  objectName,
  oneOf,
  mapOf,
  type Rule,
} from "./fields.ts";

/** The longest text of a quantity: longer than any needs, but it bounds the cost of rules. */
export const QUANTITY_LENGTH_MAX = 32;

/** A quantity in the format of Kubernetes: a number, perhaps with a suffix. */
const QUANTITY_PATTERN = String.raw`^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTPE]i?|[eE][-+]?[0-9]+)?$`;

/** Rules of the whole object, because the sizes of existing volumes are in its status. */
export const SIZE_RULES: readonly Rule[] = [
  sizeRule("spec.storage", "data"),
  sizeRule("spec.storage.logVolume", "log"),
];

const VOLUME_RULES: readonly Rule[] = [
  {
    rule: "!has(self.size) || quantity(self.size).isGreaterThan(quantity('0'))",
    message: "Expected size to be more than 0",
  },
];

const STORAGE_CLASS_NAME = objectName(
  "The storage class of new volumes; the cluster's default class unless set. A bound volume " +
    "keeps its class until its member is moved.",
);

const KEEP_OR_DELETE = ["Retain", "Delete"] as const;

const LOG_VOLUME = strictObject(
  "A dedicated volume for each member's transaction log, which determines write latency. It " +
    "cannot be added or removed later.",
  {
    size: required(size("Size of each log volume, such as 2Gi. It can grow but not shrink.")),
    storageClassName: STORAGE_CLASS_NAME,
  },
  VOLUME_RULES,
);

/** `spec.storage` */
export const STORAGE_SCHEMA = group(
  "The volumes of members.",
  {
    size: withDefault(
      size("Size of each data volume, such as 10Gi. It can grow but not shrink."),
      "10Gi",
    ),
    storageClassName: STORAGE_CLASS_NAME,
    logVolume: LOG_VOLUME,
    retention: group("What happens to volumes that no member uses any more.", {
      whenScaled: withDefault(
        enumOf(
          "After a member is removed: Retain keeps its volumes, Delete deletes them when the " +
            "member has left the configuration.",
          KEEP_OR_DELETE,
        ),
        "Retain",
      ),
      whenDeleted: withDefault(
        enumOf(
          "After this object is deleted: Retain keeps all volumes, and the next object of the " +
            "same name continues with them. Delete deletes them with all data.",
          KEEP_OR_DELETE,
        ),
        "Retain",
      ),
    }),
  },
  [
    ...VOLUME_RULES,
    {
      rule: "has(self.logVolume) == has(oldSelf.logVolume)",
      message: "Expected logVolume not to be added or removed, because the log cannot move",
    },
  ],
);

const RESOURCES_BY_NAME = "such as cpu or memory, as Kubernetes quantities.";

/** `spec.resources` */
export const RESOURCES_SCHEMA = group(
  "Resources of each member's container. If empty, a new Ensemble requests 100m CPU and 256Mi.",
  {
    requests: quantities(`Resource requests, ${RESOURCES_BY_NAME}`),
    limits: quantities(`Resource limits, ${RESOURCES_BY_NAME}`),
  },
);

/**
 * Builds the rule that a size cannot shrink, unless no volume has grown to it yet: then a mistake
 * can be reverted.
 */
function sizeRule(path: string, volume: "data" | "log"): Rule {
  const size = (object: string): string => `quantity(${object}.${path}.size)`;
  const held = `self.status.volumeSizes.${volume}`;
  const parent = path.slice(0, path.lastIndexOf("."));
  return {
    rule:
      `!has(self.${path}) || !has(oldSelf.${parent}) || !has(oldSelf.${path}) || ` +
      `${size("self")}.compareTo(${size("oldSelf")}) >= 0 || ` +
      "has(self.status) && has(self.status.volumeSizes) && " +
      `has(${held}) && ${size("self")}.compareTo(quantity(${held})) >= 0`,
    message:
      `Expected ${path}.size to be at least its previous value or the actual size ` +
      `(status.volumeSizes.${volume}), because volumes cannot shrink`,
  };
}

export function size(description: string) {
  return matching(description, QUANTITY_LENGTH_MAX, {
    pattern: QUANTITY_PATTERN,
    expected: "a quantity such as 10Gi",
  });
}

function quantities(description: string) {
  const bounds = { minimum: 0, maxLength: QUANTITY_LENGTH_MAX, pattern: QUANTITY_PATTERN };
  const isValid = (value: string | number): boolean =>
    typeof value === "number" ? value >= 0 : v.is(size(""), value);
  const expected = "a quantity such as 500m or 1Gi";
  const quantity = v.pipe(
    oneOf(["number", "string"], expected),
    v.check(isValid, expected),
    v.metadata(bounds),
  );
  return mapOf(description, quantity, {
    maxEntries: 16,
    expected: "a map of resource names to quantities",
  });
}
