/** Every link of the Markdown files, and every page that the product names, leads somewhere. */
import { globSync, readFileSync, statSync } from "node:fs";
import { expect, test } from "vitest";
import { listHeadings } from "../../src/cli/docs/headings.ts";
import { CHECK_NAMES } from "../../src/diagnose/doctor/check-names.ts";
import { KNOWN_SYSTEMS } from "../../src/diagnose/doctor/known-systems.ts";
import { alertsByUrgency } from "../../src/monitoring/index.ts";
import { findBroken, findLinks, findMentions, findTags } from "./support/links.ts";

const FOLDERS = "{.ci,.github,bench,bin,charts,crds,docs,manifests,scripts,src,test}";
/** These hold what earlier releases printed, or wrong names on purpose. */
const RECORDS = /^test\/(?:fixtures\/releases|promises\/releases|docs)\/|^test\/cli\/docs/u;

const isFile = (file: string): boolean => statSync(file).isFile();
const files = globSync(["*.{md,ts,js,cjs}", "Dockerfile", `${FOLDERS}/**`]).filter(
  (file) => !RECORDS.test(file) && isFile(file),
);
const pages = files.filter((file) => file.endsWith(".md"));
const textOf = (file: string): string => readFileSync(file, "utf8");

function read(file: string): string | undefined {
  if (statSync(file, { throwIfNoEntry: false }) === undefined) return undefined;
  return file.endsWith(".md") ? textOf(file) : "";
}

test("the links and anchors of all pages lead somewhere", () => {
  const links = pages.flatMap((page) => findLinks(page, textOf(page)));
  expect(links.length).toBeGreaterThan(500);
  expect(findBroken(links, read)).toEqual([]);
});

test("no page of the manual has a word that is taken for HTML", () => {
  expect(findTags("a.md", "<name>, `<code>`<br>\\<text>")).toEqual(["a.md: <name>"]);
  const manual = pages.filter((page) => page.startsWith("docs/"));
  expect(manual.flatMap((page) => findTags(page, textOf(page)))).toEqual([]);
});

test("the pages that sources, charts, manifests and other pages name exist", () => {
  const named = files.filter((file) => !file.endsWith(".png") && file !== "docs/changelog.md");
  const links = named.flatMap((file) => findMentions(file, textOf(file)));
  expect(links.length).toBeGreaterThan(50);
  expect(findBroken(links, read)).toEqual([]);
});

test("the pages whose names are put together at run time exist", () => {
  const names = [
    ...CHECK_NAMES.map((name) => `tools/doctor.md#${name}`),
    ...KNOWN_SYSTEMS.map(({ page }) => `develop/systems/${page}.md`),
    ...alertsByUrgency().flatMap(({ name, pages }) => [`runbooks/${name}.md`, ...pages]),
  ];
  const links = names.flatMap((name) => findMentions("an alert or a check", `docs/${name}`));
  expect(links).toHaveLength(names.length);
  expect(findBroken(links, read)).toEqual([]);
});

test("a missing page, anchor or heading is reported with its place", () => {
  const page = "# A\n\n## The `way` back\n\n[1](#a) [2](b.md) [3](#b) `[4](c.md)` ![5](d.png)";
  const message = "See 'The way back' in docs/a.md, 'Gone' in docs/a.md, or ensemble docs x/y#z";
  const links = [...findLinks("docs/a.md", page), ...findMentions("a.ts", message)];
  expect(findBroken(links, (file) => (file === "docs/a.md" ? page : undefined))).toEqual([
    "docs/a.md:5: there is no docs/b.md",
    "docs/a.md:5: docs/a.md has no anchor #b",
    "docs/a.md:5: there is no docs/d.png",
    "a.ts:1: docs/a.md has no heading 'Gone'",
    "a.ts:1: there is no docs/x/y.md",
  ]);
});

test("anchors are GitHub's", () => {
  const page = "# 1. `a.b_c`: [D](e.md) & f\n```sh\n# code\n```\n## Again\n## Again\n";
  const anchors = listHeadings(page).map(({ anchor }) => anchor);
  expect(anchors).toEqual(["1-ab_c-d--f", "again", "again-1"]);
});
