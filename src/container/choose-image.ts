/**
 * Finds out which image a container was set up for. Files and volumes count before variables,
 * because many set-ups have variables of several images, and only one of them has the data.
 */
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { EnsembleError } from "../base/index.ts";
import { VERSION_FOLDER } from "../storage/index.ts";
import { readTextIfExists } from "../system/files/index.ts";
import { findMount, parseMounts, type Environment } from "../system/index.ts";
import { bitnami } from "./bitnami.ts";
import { confluent } from "./confluent.ts";
import type { ImageVariables } from "./draft.ts";
import { imageVariables } from "./image-variables.ts";
import type { Image, ImageName, Places } from "./image.ts";
import { official } from "./official.ts";

export interface ImageChoice {
  readonly like?: ImageName | undefined;
  /** The folder that stands for `/` in the images' own paths. */
  readonly root: string;
}

export interface ChosenImage extends Places {
  readonly image: Image;
  readonly variables: ImageVariables;
}

export const IMAGES: readonly Image[] = [official, bitnami, confluent];

/** Variables of the images that have none of the usual prefixes. */
const OTHERS = [
  ...["ALLOW_ANONYMOUS_LOGIN", "ALLOW_EMPTY_PASSWORD", "BITNAMI_DEBUG"],
  ...["KAFKA_JMX_PORT", "KAFKA_JMX_HOSTNAME"],
];

/** @throws EnsembleError `usage` if the folders of several images have data. */
export function chooseImage(env: Environment, { like, root }: ImageChoice): ChosenImage {
  const variables = imageVariables(env);
  for (const name of OTHERS) {
    const value = env[name] ?? "";
    if (value !== "") variables.set(name, value);
  }
  const hasData = ({ dataDir }: Places): boolean =>
    ["myid", VERSION_FOLDER].some((name) => existsSync(join(dataDir, name)));
  const signs: ((one: ChosenImage) => boolean)[] = [
    ({ image }) => image.name === like,
    ({ file }) => existsSync(file),
    hasData,
    ({ dataDir }) => isOnVolume(dataDir, root) === true,
    ({ image }) => [...variables].some(([name, value]) => image.sign.test(`${name}=${value}`)),
  ];
  let left = IMAGES.map((image) => {
    return { image, variables, ...image.placesOf(variables, root) };
  });
  for (const hasSign of signs) {
    if (left.some(hasSign)) left = left.filter(hasSign);
  }
  const folders = new Set(left.filter(hasData).map(({ dataDir }) => `'${dataDir}'`));
  if (folders.size < 2) return left[0]!;
  const names = left.map(({ image }) => image.name).join(" or ");
  const problem = `There is data in ${[...folders].join(" and ")}`;
  throw new EnsembleError("usage", `${problem}: set ENSEMBLE_LIKE to ${names}`);
}

/** Whether a folder outlives the container; null if the system does not show its mounts. */
export function isOnVolume(folder: string, root: string): boolean | null {
  const mounts = readTextIfExists(join(root, "proc/self/mountinfo"));
  if (mounts === null) return null;
  return (findMount(parseMounts(mounts), resolve(folder))?.point ?? "/") !== "/";
}
