/** Which releases may run beside this one. */
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { PREVIOUS_RELEASE, isOutsideSupportWindow, releaseOf } from "../../src/base/index.ts";
import { manifest } from "../../src/system/installation.ts";

test("the previous release is the changelog's second", () => {
  const releases = readFileSync("docs/changelog.md", "utf8").match(/(?<=^## )\d+\.\d+\.0$/gmu);
  expect(releases?.[1]).toBe(PREVIOUS_RELEASE);
});

test.for([
  ["3.9.5-ensemble-0.5.0, built on 2026-11-21 00:00 UTC", "0.5.0"],
  ["3.9.5-ensemble-1.0.0-rc.1", "1.0.0-rc.1"],
  ["3.9.5-ensemble, built on 2026-11-21 00:00 UTC", ""],
  ["3.9.3-c26634f34490bb0ea7a09cc51e05ede3b4e320ee, built on 2024-10-17 23:21 UTC", null],
] as const)("a server with the version %j runs the release %j", ([version, release]) => {
  expect(releaseOf(version)).toBe(release);
});

test.for(["", "0.1.0", "0.5.0", "0.5.9", "v0.5.0", "0.5.0-root"])("%j is too old", (release) => {
  expect(isOutsideSupportWindow(release)).toBe(true);
});

test.for([PREVIOUS_RELEASE, manifest.version, "0.50.0", "9.0.0", "latest"])(
  "%j is not too old",
  (release) => {
    expect(isOutsideSupportWindow(release)).toBe(false);
  },
);
