/**
 * Finds out which image a container was set up for. Files and volumes count before variables,
 * because many set-ups have variables of several images, and only one of them has the data.
 */
import { basename, dirname, join, resolve } from "node:path";
import { EnsembleError } from "../base/index.ts";
import { VERSION_FOLDER } from "../storage/index.ts";
import { pathExists, readTextIfExists } from "../system/files/index.ts";
import { findMount, parseMounts, type Environment } from "../system/index.ts";
import { bitnami } from "./bitnami.ts";
import { confluent } from "./confluent.ts";
import type { ImageVariables } from "./draft.ts";
import { imageVariables } from "./image-variables.ts";
import { IMAGE_NAMES, type Image, type ImageName, type ImagePaths } from "./image.ts";
import { official } from "./official.ts";
import { findRunFolder, whyUnwritable } from "./run-folder.ts";

export interface ImageChoice {
  readonly like?: ImageName | undefined;
  /** The directory that stands for `/` in the images' own paths. */
  readonly root: string;
}

export interface ChosenImage extends ImagePaths {
  readonly image: Image;
  readonly variables: ImageVariables;
}

export const IMAGES: readonly Image[] = [official, bitnami, confluent];

/** Variables of the images that have none of the usual prefixes. */
const OTHERS = [
  ...["ALLOW_ANONYMOUS_LOGIN", "ALLOW_EMPTY_PASSWORD", "BITNAMI_DEBUG"],
  ...["KAFKA_JMX_PORT", "KAFKA_JMX_HOSTNAME"],
];

/** @throws EnsembleError `usage` if the directories of several images have data. */
export function chooseImage(env: Environment, { like, root }: ImageChoice): ChosenImage {
  const variables = imageVariables(env);
  for (const name of OTHERS) {
    const value = env[name] ?? "";
    if (value !== "") variables.set(name, value);
  }
  const hasData = ({ dataDir }: ImagePaths): boolean =>
    ["myid", VERSION_FOLDER].some((name) => pathExists(join(dataDir, name)));
  const signs: ((one: ChosenImage) => boolean)[] = [
    ({ image }) => image.name === like,
    ({ file }) => pathExists(file),
    hasData,
    ({ dataDir }) => storageOf(dataDir, root) === "volume",
    hasSignature,
  ];
  let left = IMAGES.map((image) => {
    const { file, dataDir } = image.pathsOf(variables, root);
    return { image, variables, file: writablePlaceOf(file, image, root), dataDir };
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

export function hasSignature({ image, variables }: ChosenImage): boolean {
  return [...variables].some(([name, value]) => image.signature.test(`${name}=${value}`));
}

/** Returns the choice that the variables of the process make. */
export function choiceOf({ ENSEMBLE_LIKE, ENSEMBLE_ROOT: root = "/" }: Environment): ImageChoice {
  return { like: IMAGE_NAMES.find((name) => name === ENSEMBLE_LIKE), root };
}

/** True if `file` is a bare name, or the place of the configuration in one of the images. */
export function isUsualFile(file: string, env: Environment): boolean {
  const places = IMAGES.map((image) => image.pathsOf(imageVariables(env), choiceOf(env).root));
  return basename(file) === file || places.some((one) => one.file === file);
}

/**
 * Returns what a directory is on; null if the system does not show its mounts. An engine makes an
 * anonymous volume for each `VOLUME` of the image, which says nothing about the user's intent.
 */
export function storageOf(folder: string, root: string): "container" | "unnamed" | "volume" | null {
  const mounts = readTextIfExists(join(root, "proc/self/mountinfo"));
  if (mounts === null) return null;
  const mount = findMount(parseMounts(mounts), resolve(folder));
  if (mount === undefined || mount.point === "/") return "container";
  return /\/volumes\/[\da-f]{64}(?:\/_data)?$/u.test(mount.root) ? "unnamed" : "volume";
}

/** Relocates the file only on a read-only root file system. A mount without it is an error. */
function writablePlaceOf(file: string, { name }: Image, root: string): string {
  const folder = dirname(file);
  const isReadOnly = whyUnwritable(folder) === "EROFS" && storageOf(folder, root) === "container";
  const other = isReadOnly && !pathExists(file) ? findRunFolder(root) : undefined;
  return other === undefined ? file : join(other, `ensemble-${name}`, basename(file));
}
