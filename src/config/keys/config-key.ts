/**
 * The type of a row in the table of configuration keys (`config-keys.ts`), and helpers that create
 * rows. The helpers keep a row's name, kind and default in its type, for `key-types.ts`.
 */

/** The type of a value. `read-value.ts` interprets its text. */
export type ConfigKind = "integer" | "number" | "boolean" | "text";

/**
 * Where ZooKeeper looks for a key:
 * - `line`: only in a line of the file with this name.
 * - `property`: in the Java system property with `zookeeper.` before this name, which a line of the
 *   file sets too.
 * - `jvm`: only in the Java system property with exactly this name, which no line sets.
 * - `either`: in either of these two properties.
 */
export type ConfigOrigin = "line" | "property" | "jvm" | "either";

/** How this server treats a key. */
export type ConfigSupport = "used" | "noEffect" | "refused";

/** One key of the configuration file. */
export interface ConfigKey {
  /** The key's name; a name that ends in `.*` stands for all keys with that prefix. */
  readonly name: string;
  /**
   * Headings of ZooKeeper's guide that users mistake for the key's name. They work only in files
   * that Ensemble's own programs write.
   */
  readonly aliases?: readonly string[];
  /** @default "property" */
  readonly from?: ConfigOrigin;
  readonly kind: ConfigKind;
  /**
   * Whether ZooKeeper refuses to start if it cannot parse the value; otherwise it uses the default.
   * @default true for a key that ZooKeeper reads only from a line, else false
   */
  readonly isStrict?: boolean;
  /**
   * For a boolean that is not strict: the only word that ZooKeeper looks for, case-sensitive. Any
   * other text means the opposite.
   * @default true, case-insensitive
   */
  readonly word?: "yes" | "no" | "true" | "false";
  /** For an integer that is not strict: whether only decimal digits are accepted. @default false */
  readonly isDecimal?: boolean;
  /** Whether hours may also be written with a unit, as in ZooKeeper 3.10. @default false */
  readonly takesUnit?: boolean;
  /** The default as written in the file, or described in words when it depends on other keys. */
  readonly default: string | null;
  /** For a text: whether `default` is a description, and so no value. @default false */
  readonly isDescribed?: boolean;
  /** For a text: the accepted words, in lower case. */
  readonly choices?: readonly string[];
  /** Whether `choices` are accepted in lower case only. @default false */
  readonly isCaseSensitive?: boolean;
  /** For a list whose order means nothing: the character between its items. */
  readonly separator?: "," | ":";
  readonly unit?: string;
  /** Smallest and largest value accepted, inclusive. */
  readonly min?: number;
  readonly max?: number;
  /** The value that replaces any value below `min`. @default the default */
  readonly below?: number;
  /**
   * Whether ZooKeeper refuses to start if the number is outside `min` and `max`.
   * @default as `isStrict`
   */
  readonly isRangeStrict?: boolean;
  /**
   * A narrower range that does not bind files of Ensemble's own programs. In all other files, the
   * default replaces a value outside it.
   */
  readonly least?: number;
  readonly most?: number;
  /** One sentence for the documentation. */
  readonly doc: string;
  /**
   * The field of `LiveSettings` that this key determines, if a running server can apply a new
   * value. All other keys take effect when the server starts.
   */
  readonly live?: string;
  /** @default "used" */
  readonly support?: ConfigSupport;
  /** Why the key has no effect or is refused; set for all keys that are not used. */
  readonly reason?: string;
  /** Whether a key without effect looks like a protection, which makes its warning serious. */
  readonly isMisleading?: boolean;
  /** For a refused key: the accepted values, in lower case, which request nothing. */
  readonly harmless?: readonly string[];
}

/** Creates the row of a text key that the server uses. */
export function text<Name extends string, Default extends string | null>(
  name: Name,
  preset: Default,
  doc: string,
) {
  return { name, kind: "text", default: preset, doc } as const;
}

/** Like `text`, for a key whose default is described in words. */
export function describedText<Name extends string>(name: Name, description: string, doc: string) {
  return { ...text(name, description, doc), isDescribed: true } as const;
}

/** Marks a text key as a comma-separated list whose order means nothing. */
export function unordered<const Key extends ConfigKey>(key: Key): Key {
  return { ...key, separator: "," };
}

/** Creates the row of a boolean key that the server uses. */
export function flag<Name extends string>(name: Name, preset: "true" | "false", doc: string) {
  return { name, kind: "boolean", default: preset, doc } as const;
}

/** Creates the row of a key that is accepted but has no effect. */
export function noEffect<Name extends string>(
  name: Name,
  doc: string,
  reason = "it is not needed here",
) {
  return { ...text(name, null, doc), support: "noEffect", reason } as const;
}

/** Marks a key as one that ZooKeeper reads only from a line of the file. */
export function fromLine<const Key extends ConfigKey>(key: Key): Key {
  return { ...key, from: "line" };
}

/** Like `fromLine`, for a key without effect whose value must still be of this `kind`. */
export function checkedLine(key: ConfigKey, kind: ConfigKind): ConfigKey {
  return { ...fromLine(key), kind };
}

/** Creates the row of a key that stops the server if it is switched on. */
export function refusedIfOn(name: string, doc: string, reason: string): ConfigKey {
  return { ...refused(name, doc, reason, ["false"]), kind: "boolean" };
}

/** Creates the row of a key that stops the server unless its value is one of `harmless`. */
export function refused<Name extends string>(
  name: Name,
  doc: string,
  reason: string,
  harmless: readonly string[],
) {
  return { ...text(name, null, doc), support: "refused", reason, harmless } as const;
}

/** Parses a boolean in a file of Ensemble's own programs; null if the word is none. */
export function parseOwnFlag(word: string): boolean | null {
  if (/^(?:true|yes)$/iu.test(word)) return true;
  return /^(?:false|no)$/iu.test(word) ? false : null;
}
