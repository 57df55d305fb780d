/** The guides describe the present. Other releases belong in upgrade.md and the changelog. */
import { globSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { withVersion } from "../../scripts/generate/version-marks.ts";

const NO_GUIDE = /^docs\/(?:internals\/|reference\/|changelog\.md$|operate\/upgrade\.md$)/u;
/** The words that make a release of a short number such as "0.5", which may also be seconds. */
const BEFORE_SHORT = String.raw`\b(?:ensemble|operator|release|version|since|before|until|up to)s? `;
const UNIT = String.raw` ?(?:%|(?:ms|s|seconds|cores|[kKMG]i?B)\b)`;

/**
 * Lists the lines that name one of `releases`. Forms that `npm run generate` keeps current do not
 * count. "Since" the current release does, because it is history after the next one.
 */
function findReleases(text: string, releases: readonly string[]): number[] {
  const short = releases.map((release) => release.split(".", 2).join("\\.")).join("|");
  const full = String.raw`(?<![\d.])(?:${short})\.(?:\d+|x)`;
  const named = new RegExp(
    String.raw`(?:${full}|${BEFORE_SHORT}(?:${short})(?!${UNIT}))(?!\.?\d)`,
    "iu",
  );
  const lines = withVersion(text, "").split("\n");
  return lines.flatMap((line, index) => (named.test(line) ? index + 1 : []));
}

test("no guide but upgrade.md names an earlier release", () => {
  const changelog = readFileSync("docs/changelog.md", "utf8");
  const releases = changelog.match(/(?<=^## )\d+\.\d+\.\d+/gmu) ?? [];
  expect(releases).toContain("0.1.0");
  const guides = globSync("docs/**/*.md").filter((page) => !NO_GUIDE.test(page));
  expect(guides.length).toBeGreaterThan(50);
  const found = guides.flatMap((page) =>
    findReleases(readFileSync(page, "utf8"), releases).map((line) => `${page}:${line}`),
  );
  expect(found, "move it to the table in docs/operate/upgrade.md").toEqual([]);
});

test.for([
  ["Servers up to 0.4.0 report nothing.", true],
  ["It came with 0.4.1.", true],
  ["Writes pause in Ensemble 0.4, briefly", true],
  ["Since 0.4, leaders wait", true],
  ["Writes pause for up to 0.4 s", false],
  ["Connect to 10.0.4.0 or 0.4.0.1", false],
  ["ZooKeeper 3.4.0", false],
  ["docker run ensemble:0.4.0", false],
] as const)("%j names a release: %s", ([line, isNamed]) => {
  expect(findReleases(`# Title\n${line}`, ["0.4.0"])).toEqual(isNamed ? [2] : []);
});
