/** A ZooKeeper image that `ensemble container` emulates. */
import type { Draft, ImageVariables } from "./draft.ts";

export const IMAGE_NAMES = ["zookeeper", "bitnami", "confluent"] as const;

export type ImageName = (typeof IMAGE_NAMES)[number];

export interface ImagePaths {
  readonly file: string;
  readonly dataDir: string;
}

export interface Image {
  readonly name: ImageName;
  /** The name under which people know it. */
  readonly title: string;
  /** Matches `NAME=value` of the variables that only this image has. */
  readonly signature: RegExp;
  /** @param root - the directory that stands for `/` in the image's own paths. */
  pathsOf(variables: ImageVariables, root: string): ImagePaths;
  /** Turns the variables into settings. @throws ConfigError */
  describe(draft: Draft, places: ImagePaths, root: string): void;
}
