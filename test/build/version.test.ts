/** The version stands in package.json. Every other file reads it there, or is generated. */
import { globSync, readFileSync, statSync } from "node:fs";
import { expect, test } from "vitest";
import lock from "../../package-lock.json" with { type: "json" };
import {
  findMarkedFiles,
  findStaleFiles,
  withVersion,
} from "../../scripts/generate/version-marks.ts";
import { manifest } from "../../src/system/installation.ts";

const { version } = manifest;
const read = (file: string): string => readFileSync(file, "utf8");

/** These tell what a version changed, or have the versions of other programs. */
const EXEMPT = /\/(?:changelog|upgrades?)\.md$|^test\/fixtures\/|\/go\.(?:mod|sum)$|\.png$/u;

test.each([
  [
    "docker run registry.example.com/ensemble:7.0.1.",
    "docker run registry.example.com/ensemble:V.",
  ],
  [
    "ensemble-7.0.1.tgz ensemble-operator-chart-7.0.1.tgz",
    "ensemble-V.tgz ensemble-operator-chart-V.tgz",
  ],
  ["version: 7.0.1\nappVersion: 7.0.1", "version: V\nappVersion: V"],
  ["ensemble:10.0.0.12 zookeeper:3.9.5", "ensemble:10.0.0.12 zookeeper:3.9.5"],
  ["  version: 7.0.1, since 7.0.1", "  version: 7.0.1, since 7.0.1"],
])("%j becomes %j", (text, expected) => {
  expect(withVersion(text, "V")).toBe(expected);
});

test("the lock file, the changelog, the charts, the manifests and the pages have the version", () => {
  expect([lock.version, lock.packages[""].version]).toEqual([version, version]);
  expect(/^## (\d\S*)/mu.exec(read("docs/changelog.md"))?.[1]).toBe(version);
  expect(findStaleFiles(version), "run 'npm run generate'").toEqual([]);
});

test("no file has the version where the next release would miss it", () => {
  const literal = new RegExp(
    String.raw`(?<![\d.]|[Ss]ince )${version.replaceAll(".", "\\.")}(?!\.?\d)`,
    "u",
  );
  const marked = new Set(findMarkedFiles());
  const folders = "{.ci,.github,bench,bin,charts,crds,docs,manifests,scripts,src,test}";
  const strays = globSync(["*.md", "Dockerfile", `${folders}/**`])
    .filter((file) => !EXEMPT.test(file) && statSync(file).isFile())
    .flatMap((file) => {
      const text = marked.has(file) ? withVersion(read(file), "") : read(file);
      if (!literal.test(text)) return [];
      return text
        .split("\n")
        .flatMap((line, at) => (literal.test(line) ? `${file}:${at + 1}` : []));
    });
  expect(strays, "read package.json, use a form of version-marks.ts, or write 'since'").toEqual([]);
});
