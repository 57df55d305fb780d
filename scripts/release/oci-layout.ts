/** Completes the OCI layout that buildah has written, so that every runtime loads it whole. */
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { assertDefined } from "../../src/base/index.ts";
import { sha256, type Architecture } from "./files.ts";
import { splitRepository } from "./options.ts";

interface Descriptor {
  readonly digest: string;
  readonly size: number;
}

interface ImageManifest {
  readonly config: Descriptor;
  readonly layers: readonly Descriptor[];
}

export interface ImageFacts {
  readonly repository: string;
  readonly tag: string;
  /** In Docker's form. buildah drops it when it converts the image. */
  readonly healthcheck: object;
  /** buildah names the builder's. */
  readonly architecture: Architecture;
}

/** Podman 4 reads a health check only from an image with Docker's media types. */
const TYPES = {
  manifest: "application/vnd.docker.distribution.manifest.v2+json",
  config: "application/vnd.docker.container.image.v1+json",
  layer: "application/vnd.docker.image.rootfs.diff.tar.gzip",
};

const pathOf = ({ digest }: Descriptor): string => `blobs/${digest.replace(":", "/")}`;

/** Adds the health check, the name, and the list that older versions of `docker load` read. */
export function completeLayout(layout: string, facts: ImageFacts): void {
  const { repository, tag, healthcheck, architecture } = facts;
  const read = (file: string): unknown => JSON.parse(readFileSync(join(layout, file), "utf8"));
  const write = (file: string, value: object): void => {
    writeFileSync(join(layout, file), JSON.stringify(value));
  };
  const replace = (old: Descriptor, value: object): Descriptor => {
    const bytes = Buffer.from(JSON.stringify(value));
    const next = { ...old, digest: `sha256:${sha256(bytes)}`, size: bytes.length };
    rmSync(join(layout, pathOf(old)));
    write(pathOf(next), value);
    return next;
  };

  const index = read("index.json") as { manifests: Descriptor[] };
  const entry = assertDefined(index.manifests[0], "Expected an image in the layout");
  const manifest = read(pathOf(entry)) as ImageManifest;
  const settings = read(pathOf(manifest.config)) as { config: object };
  const config = replace(manifest.config, {
    ...settings,
    architecture,
    config: { ...settings.config, Healthcheck: healthcheck },
  });
  const name = `${fullName(repository)}:${tag}`;
  const annotations = {
    "io.containerd.image.name": name,
    "org.opencontainers.image.ref.name": name,
  };
  const mediaType = TYPES.manifest;
  const typed = replace(entry, {
    schemaVersion: 2,
    mediaType,
    config: { ...config, mediaType: TYPES.config },
    layers: manifest.layers.map((layer) => ({ ...layer, mediaType: TYPES.layer })),
  });
  write("index.json", { ...index, manifests: [{ ...typed, mediaType, annotations }] });
  const layers = manifest.layers.map(pathOf);
  write("manifest.json", [
    { Config: pathOf(config), RepoTags: [`${repository}:${tag}`], Layers: layers },
  ]);
}

/** Returns the name under which runtimes look an image up. */
function fullName(repository: string): string {
  const { host, parts } = splitRepository(repository);
  const registry = host ?? "docker.io";
  const isOfficial = registry === "docker.io" && parts.length === 1;
  return [registry, ...(isOfficial ? ["library"] : []), ...parts].join("/");
}
