import { readFileSync } from "node:fs";
import { PassThrough } from "node:stream";
import { Command } from "commander";
import { expect, test } from "vitest";
import { findPage } from "../../src/cli/docs/find-page.ts";
import { fitTables } from "../../src/cli/docs/fit-tables.ts";
import { readManual } from "../../src/cli/docs/read-manual.ts";
import { registerDocs } from "../../src/cli/index.ts";
import { systemTimers } from "../../src/system/timers.ts";

const NAMES = Object.keys(readManual());

/** Runs the command; returns its standard output. */
async function docs(...words: string[]): Promise<string> {
  let printed = "";
  const [stdin, stdout, stderr] = [new PassThrough(), new PassThrough(), new PassThrough()];
  stdout.on("data", (chunk: Buffer) => (printed += chunk.toString()));
  const ignore = (): void => undefined;
  const process = { env: {}, clock: systemTimers, onStopSignal: ignore, setExitCode: ignore };
  const program = new Command("ensemble").exitOverride();
  registerDocs(program, { stdin, stdout, stderr, ...process });
  await program.parseAsync(["docs", ...words], { from: "user" });
  return printed;
}

test("lists all pages with their titles", async () => {
  expect(await docs()).toMatch(/^start\/local +Ten minutes on one machine$/mu);
  expect(JSON.parse(await docs("--json"))).toHaveProperty("pages.length", NAMES.length);
});

test.for(["start/local", "docs/start/local.md", "../start/local.md", "Local"])(
  "prints the page for '%s'",
  async (name) => {
    expect(await docs(name)).toBe(readFileSync("docs/start/local.md", "utf8"));
  },
);

test("prints one section, up to the next heading of its level", async () => {
  const section = await docs("start/local#2-write");
  expect(section.match(/^#.*/gmu)).toEqual(["## 2. Write"]);
  expect(section).toContain("Created /app/config");
  expect(await docs("start/local#ten-minutes-on-one-machine")).toContain("## Next");
});

test("finds each page by its own path, and a README by its directory", () => {
  expect(NAMES.map((name) => findPage(`docs/${name}.md`, NAMES))).toEqual(NAMES);
  expect(findPage("security", NAMES)).toBe("security/README");
});

test.for([
  ["backup", "Several pages match 'backup': expected one of kubernetes/backup, operate/backup"],
  ["decisions/9999-none", "No page is named 'decisions/9999-none'"],
  ["docter", "No page is named 'docter': did you mean 'tools/doctor'?"],
  ["../package.json", "No page is named '../package.json': 'ensemble docs' lists them"],
  ["reconfig", "\n  operate/members#"],
  ["constructor", "No page is named 'constructor'"],
  ["start", "Several pages match 'start': expected one of start/install, start/kubernetes"],
  ["local#2-wrote", "The page start/local has no section '2-wrote': did you mean '2-write'?"],
  ["local#krb5conf", "The page start/local has no section 'krb5conf'"],
  ["local#nothing-like-it", "expected one of ten-minutes-on-one-machine, 1-start, "],
] as const)("refuses '%s'", async ([name, message]) => {
  await expect(docs(name)).rejects.toMatchObject({
    code: "usage",
    message: expect.stringContaining(message),
  });
});

test("a terminal gets a wide table as records, and a narrow one as it is", () => {
  const table = "| Key | Use | Note |\n| --- | --- | --- |\n| a | b \\| c | |\n| d | e | f |";
  const fit = (page: string, columns: number) => fitTables(page, columns, (_, text) => text);
  expect(fit(`${table}\n\nEnd`, 19)).toBe(
    "Key: a\n  Use: b | c\n\nKey: d\n  Use: e\n  Note: f\n\nEnd",
  );
  expect(fit(table, 20)).toBe(table);
  const lines = Object.values(readManual()).flatMap((page) => fit(page, 80).split("\n"));
  expect(lines.filter((line) => line.startsWith("| ") && line.length > 80)).toEqual([]);
});
