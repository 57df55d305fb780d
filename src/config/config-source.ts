/** The inputs of a configuration besides the text of its file, and who wrote that file. */
import type { ConfigWarning } from "./config-warning.ts";
import type { Property } from "./syntax/properties.ts";

/** A property that was found, but does not apply. */
export interface UnappliedProperty extends Property {
  /** @default another property of its name wins */
  readonly why?: string;
  /** Whether ZooKeeper's launcher would have read it. @default false */
  readonly isMeant?: boolean;
  /** Whether only a shell knows the whole value, which is then empty. @default false */
  readonly isComputed?: boolean;
}

export interface ConfigSource {
  /**
   * Java system properties that ZooKeeper would have, in the order in which they are set: the last
   * one of a name wins.
   * @default none
   */
  readonly properties?: readonly Property[];
  /** Other Java flags, which mean nothing to this server, such as `-Xmx1000m`. @default none */
  readonly unusedFlags?: readonly string[];
  /** @default none */
  readonly unapplied?: readonly UnappliedProperty[];
  /** Warnings about the places of the properties. @default none */
  readonly warnings?: readonly ConfigWarning[];
  /**
   * Whether an Ensemble program wrote the file, as `ensemble member` does from an `Ensemble`
   * object. In such a file, every documented key works, even on a line that ZooKeeper would ignore,
   * and Ensemble's own defaults apply.
   * @default false
   */
  readonly isOwnFile?: boolean;
  /** Whether a directory holds the data of a server. @default false for every directory */
  readonly holdsData?: (folder: string, nameEncoding?: "latin1") => boolean;
}
