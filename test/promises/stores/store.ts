/** A kind of thing that a version stores, and that later versions must open. */
import type { Facts } from "../support/facts.ts";
import type { Version } from "../support/version.ts";

export interface Store {
  readonly name: string;
  /** The first commit whose files of this kind are promised. */
  readonly since: string;
  /** Lets the version write into the empty folder. Returns the names there that are to be kept. */
  readonly write: (version: Version, folder: string) => Promise<string[]>;
  /** Lets the version open a copy of these files. Returns all that it finds in them. */
  readonly open: (version: Version, folder: string) => Promise<Facts>;
}
