/** The files of a release, and the texts of those that describe others. */
import { createHash } from "node:crypto";
import { readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { dump } from "js-yaml";
import { manifest } from "../../src/system/installation.ts";

const { version } = manifest;

/** They share one folder, because forges keep a release's files in a flat list. */
export const FILES = {
  image: `ensemble-image-${version}.tar`,
  rootImage: `ensemble-image-${version}-root.tar`,
  armImage: `ensemble-image-${version}-arm64.tar`,
  armRootImage: `ensemble-image-${version}-root-arm64.tar`,
  standalone: `ensemble-${version}-linux-amd64.tar.gz`,
  armStandalone: `ensemble-${version}-linux-arm64.tar.gz`,
  compose: "compose.yaml",
  changelog: "CHANGELOG.md",
  operatorChart: `ensemble-operator-chart-${version}.tgz`,
  ensembleChart: `ensemble-chart-${version}.tgz`,
  install: "install.yaml",
  package: `ensemble-${version}.tgz`,
  client: `ensemble-client-${version}.tgz`,
  single: "ensemble.mjs",
  plugin: `kubectl-ensemble-${version}.tar.gz`,
  krew: "krew.yaml",
  standaloneKrew: "krew-linux.yaml",
  sbom: "sbom.cdx.json",
  checksums: "SHA256SUMS",
} as const;

/** The archives of the Dockerfile's two stages, for each processor. */
export const IMAGES = {
  amd64: { image: FILES.image, root: FILES.rootImage },
  arm64: { image: FILES.armImage, root: FILES.armRootImage },
} as const;

export type Architecture = keyof typeof IMAGES;

export const ARCHITECTURES: readonly Architecture[] = ["amd64", "arm64"];

/** The downloads with their own Node.js, for each processor. */
export const STANDALONE = { amd64: FILES.standalone, arm64: FILES.armStandalone } as const;

/** Their only folder has no version, so that unpacking in /opt gives /opt/ensemble. */
export const STANDALONE_FOLDER = "ensemble";
export const STANDALONE_PLUGIN = `${STANDALONE_FOLDER}/bin/kubectl-ensemble`;

/** Returns the files of a release that is only for these processors. */
export function listFiles(architectures: readonly Architecture[]): string[] {
  const others = ARCHITECTURES.filter((name) => !architectures.includes(name));
  const absent: string[] = others.flatMap((name) => [
    ...Object.values(IMAGES[name]),
    STANDALONE[name],
  ]);
  return Object.values(FILES).filter((file) => !absent.includes(file));
}

/** The single file is the plugin under this name. */
export const PLUGIN_PROGRAM = "kubectl-ensemble.mjs";

/** The files of the checkout that name the image for users. */
export const NAMING_IMAGE = [
  "charts/ensemble-operator/values.yaml",
  "manifests/install.yaml",
  "manifests/machines/compose.yaml",
];

export function sha256(bytes: Uint8Array): string {
  return createHash("sha256").update(bytes).digest("hex");
}

/** Gives the image another name in the text of a file of {@link NAMING_IMAGE}. */
export function withRepository(text: string, repository: string): string {
  return text
    .replace(/^ {2}repository: ensemble$/mu, `  repository: ${JSON.stringify(repository)}`)
    .replace(/(?<=image(?:: "?|=))ensemble(?=:)/gu, repository);
}

/** Returns the checksums of a folder's files, for `sha256sum --check`. */
export function formatChecksums(folder: string): string {
  return readdirSync(folder)
    .sort()
    .map((name) => `${sha256(readFileSync(join(folder, name)))}  ${name}\n`)
    .join("");
}

/** Without an address, krew needs `--archive` beside this manifest. */
export function formatKrewManifest(archive: Uint8Array, downloadUrl: string): string {
  const systems = { key: "os", operator: "In", values: ["darwin", "linux"] };
  const platform = {
    selector: { matchExpressions: [systems] },
    uri: downloadUrl + FILES.plugin,
    sha256: sha256(archive),
    bin: PLUGIN_PROGRAM,
  };
  const caveats = `This plugin needs Node.js ${manifest.engines.node} in PATH.`;
  return formatPlugin({ caveats, platforms: [platform] });
}

/** The same for the files of {@link STANDALONE} in `folder`. krew checks one file per platform. */
export function formatStandaloneKrewManifest(
  folder: string,
  architectures: readonly Architecture[],
  downloadUrl: string,
): string {
  const platforms = architectures.map((arch) => ({
    selector: { matchLabels: { os: "linux", arch } },
    uri: downloadUrl + STANDALONE[arch],
    sha256: sha256(readFileSync(join(folder, STANDALONE[arch]))),
    bin: STANDALONE_PLUGIN,
  }));
  return formatPlugin({ platforms });
}

function formatPlugin(spec: object): string {
  return dump({
    apiVersion: "krew.googlecontainertools.github.com/v1alpha2",
    kind: "Plugin",
    metadata: { name: "ensemble" },
    spec: {
      version: `v${version}`,
      shortDescription: "Run ZooKeeper-compatible ensembles",
      description: "Shows, backs up, restores and adopts the ensembles of Ensemble's operator.",
      ...spec,
    },
  });
}
