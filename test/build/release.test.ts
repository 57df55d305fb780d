/** The parts of `npm run release` that need no build. `cluster/release` installs a whole release. */
import { mkdirSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { load } from "js-yaml";
import { describe, expect, test } from "vitest";
import {
  FILES,
  NAMING_IMAGE,
  formatChecksums,
  formatKrewManifest,
  formatStandaloneKrewManifest,
  listFiles,
  sha256,
  withRepository,
} from "../../scripts/release/files.ts";
import { completeLayout } from "../../scripts/release/oci-layout.ts";
import { readOptions } from "../../scripts/release/options.ts";
import { TargetFolder } from "../../scripts/release/target-folder.ts";
import { manifest } from "../../src/system/installation.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";

const SHA256_OF_ABC = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";

describe("The command line", () => {
  test("names no host unless it is given one", () => {
    const plain = {
      folder: "/a/out",
      repository: "ensemble",
      downloadUrl: "",
      architectures: ["amd64", "arm64"],
    };
    expect(readOptions(["out"], "/a")).toEqual(plain);
    const flags = ["--image", "example.com:5000/a-b/c", "--download-url", "https://example.com/v1"];
    expect(readOptions(["/out", ...flags, "--arch", "arm64"], "/a")).toEqual({
      folder: "/out",
      repository: "example.com:5000/a-b/c",
      downloadUrl: "https://example.com/v1/",
      architectures: ["arm64"],
    });
  });

  test.each([
    [[], "Expected one folder"],
    [["a", "b"], "Expected one folder"],
    [["a", "--arch", "x64"], "--arch is 'x64': expected amd64 or arm64"],
    [["a", "--imag", "b"], "Unknown option '--imag'"],
    ...["", "ensemble:1", "Ensemble", "a//b", "a/b@sha256:0", "https://example.com/a"].map(
      (name): [string[], string] => [["a", "--image", name], `--image is '${name}': expected`],
    ),
    ...["example.com", "ftp://example.com", "https://a:b@example.com", "https://example.com?a"].map(
      (url): [string[], string] => [["a", "--download-url", url], "expected an http or https"],
    ),
  ])("refuses %j", (args, message) => {
    expect(() => readOptions(args, "/")).toThrow(message);
  });
});

describe("The folder", () => {
  test("belongs to one run, and gets its files at the end", () => {
    const folder = join(temporaryFolder(), "new/out");
    const target = new TargetFolder(folder);
    writeFileSync(join(target.draft, "a"), "abc");
    writeFileSync(join(target.draft, FILES.checksums), formatChecksums(target.draft));
    expect(() => new TargetFolder(folder)).toThrow("another release is writing there");
    target.publish();
    expect(() => new TargetFolder(folder)).toThrow("expected an empty folder");
    expect(readdirSync(folder).toSorted()).toEqual([FILES.checksums, "a"]);
    expect(readFileSync(join(folder, FILES.checksums), "utf8")).toBe(`${SHA256_OF_ABC}  a\n`);
  });

  test("keeps a file that somebody has put there during the run", () => {
    const folder = join(temporaryFolder(), "out");
    const target = new TargetFolder(folder);
    writeFileSync(join(target.draft, "a"), "ours");
    writeFileSync(join(folder, "a"), "theirs");
    expect(() => target.publish()).toThrow("but it has 'a'");
    target.discard();
    expect(readdirSync(folder)).toEqual(["a"]);
    expect(readFileSync(join(folder, "a"), "utf8")).toBe("theirs");
  });

  test.each(["", "new/out"])("is as before when a run into %j is discarded", (name) => {
    const folder = temporaryFolder();
    new TargetFolder(join(folder, name)).discard();
    expect(readdirSync(folder)).toEqual([]);
  });

  test.each([
    ["file", /expected a folder, but it is a file$/u],
    ["file/out", /expected a folder, but a file is in its path$/u],
  ])("cannot be %s", (name, message) => {
    const folder = temporaryFolder();
    writeFileSync(join(folder, "file"), "");
    expect(() => new TargetFolder(join(folder, name))).toThrow(message);
    expect(readdirSync(folder)).toEqual(["file"]);
  });
});

test.each(NAMING_IMAGE)("%s gets the image's name in every place", (file) => {
  const text = withRepository(readFileSync(file, "utf8"), "example.com/other");
  expect(text).toContain("example.com/other");
  expect(text).not.toContain(`ensemble:${manifest.version}`);
  expect(text).not.toContain("repository: ensemble");
});

test.each(["", "https://example.com/"])("krew's manifest finds the archive at %j", (url) => {
  const platform = { uri: url + FILES.plugin, sha256: SHA256_OF_ABC, bin: "kubectl-ensemble.mjs" };
  expect(load(formatKrewManifest(Buffer.from("abc"), url))).toMatchObject({
    metadata: { name: "ensemble" },
    spec: { version: `v${manifest.version}`, platforms: [platform] },
  });
});

test("krew's manifest for Linux has each processor that was built", () => {
  const folder = temporaryFolder();
  writeFileSync(join(folder, FILES.armStandalone), "abc");
  const platform = {
    selector: { matchLabels: { os: "linux", arch: "arm64" } },
    uri: `https://example.com/ensemble-${manifest.version}-linux-arm64.tar.gz`,
    sha256: SHA256_OF_ABC,
    bin: "ensemble/bin/kubectl-ensemble",
  };
  const text = formatStandaloneKrewManifest(folder, ["arm64"], "https://example.com/");
  expect(load(text)).toMatchObject({ spec: { platforms: [platform] } });
  expect(text).not.toContain("Node.js");
  expect(listFiles(["arm64"]).filter((file) => file.includes("-linux-"))).toEqual([
    FILES.armStandalone,
  ]);
});

test.each([
  ["ensemble", "docker.io/library/ensemble:1"],
  ["team/ensemble", "docker.io/team/ensemble:1"],
  ["localhost/ensemble", "localhost/ensemble:1"],
  ["example.com:5000/a/b", "example.com:5000/a/b:1"],
])("the layout of %s has the health check and the name %s", (repository, name) => {
  const layout = temporaryFolder();
  const blobs = join(layout, "blobs/sha256");
  mkdirSync(blobs, { recursive: true });
  const describeBlob = (value: object) => {
    const bytes = Buffer.from(JSON.stringify(value));
    return { digest: `sha256:${sha256(bytes)}`, size: bytes.length };
  };
  const put = (value: object) => {
    writeFileSync(join(blobs, describeBlob(value).digest.slice(7)), JSON.stringify(value));
    return describeBlob(value);
  };
  const read = (file: string): unknown => JSON.parse(readFileSync(join(layout, file), "utf8"));
  const layers = [put({ layer: 1 })];
  const manifests = [put({ config: put({ config: { User: "1" } }), layers })];
  writeFileSync(join(layout, "index.json"), JSON.stringify({ manifests }));

  completeLayout(layout, {
    repository,
    tag: "1",
    healthcheck: { Test: ["CMD", "a"] },
    architecture: "arm64",
  });

  const config = describeBlob({
    config: { User: "1", Healthcheck: { Test: ["CMD", "a"] } },
    architecture: "arm64",
  });
  const docker = "application/vnd.docker";
  const image = describeBlob({
    schemaVersion: 2,
    mediaType: `${docker}.distribution.manifest.v2+json`,
    config: { ...config, mediaType: `${docker}.container.image.v1+json` },
    layers: [{ ...layers[0], mediaType: `${docker}.image.rootfs.diff.tar.gzip` }],
  });
  const annotations = { "io.containerd.image.name": name };
  expect(read("index.json")).toMatchObject({ manifests: [{ ...image, annotations }] });
  const names = [config, image, ...layers].map(({ digest }) => digest.slice(7));
  expect(readdirSync(blobs).toSorted()).toEqual(names.toSorted());
  expect(read("manifest.json")).toEqual([
    {
      Config: `blobs/sha256/${names[0]}`,
      RepoTags: [`${repository}:1`],
      Layers: [`blobs/sha256/${names[2]}`],
    },
  ]);
});
