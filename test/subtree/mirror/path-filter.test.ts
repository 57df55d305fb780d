/** The patterns of `--include` and `--exclude`. */
import { expect, test } from "vitest";
import { PathFilter } from "../../../src/subtree/mirror/index.ts";

test.each([
  ["/a", "/a/b", true],
  ["/a", "/ab", false],
  ["/a/*", "/a", false],
  ["/*/log", "/a/log", true],
  ["/*/log", "/a/b/log", false],
  ["/**/log", "/log", true],
  ["/**/log", "/a/b/log/c", true],
  ["/a*b*c", "/a-b-c", true],
  ["/ab*bc", "/abc", false],
  ["/a.c", "/abc", false],
  ["/**", "", false],
])("the pattern %s excludes '%s': %s", (pattern, place, isExcluded) => {
  expect(new PathFilter([], [pattern]).has(place)).toBe(!isExcluded);
});

test("an included node brings its parents and descendants, and an exclusion wins", () => {
  const filter = new PathFilter(["/a/b"], ["/a/b/x"]);
  const places = ["/a", "/a/b", "/a/b/c", "/a/b/x", "/a/c", "/d"];
  expect(places.filter((place) => filter.has(place))).toEqual(["/a", "/a/b", "/a/b/c"]);
});

test.each(["", "a", "/", "/a/", "/a//b", "/**/a"])("'%s' cannot be included", (pattern) => {
  expect(() => new PathFilter([pattern], [])).toThrow(`--include is '${pattern}': expected`);
});
