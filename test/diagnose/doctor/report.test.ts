/** Tests of the doctor's report: its order, its text and its exit codes. */
import { expect, test } from "vitest";
import { readAnswer } from "../../../src/admin/ask-admin.ts";
import { printReport } from "../../../src/cli/doctor/print-report.ts";
import { exitCodeOfReport } from "../../../src/cli/doctor/run.ts";
import { generalWarning } from "../../../src/config/index.ts";
import { evaluate } from "../../../src/diagnose/doctor/evaluate.ts";
import { UnavailableFact, type Facts } from "../../../src/diagnose/doctor/facts.ts";
import { answers, running, settingsWith } from "./healthy-facts.ts";

const dead = { state: { kind: "silent", code: "connectionRefused", message: "refused" } } as const;
const noWords = new UnavailableFact("the word 'mntr' is not allowed", "allow it");
const warned = running({ 1: { refusedWords: ["ruok"] } });
const emptied = generalWarning("empty_value", "ensemble.id: is empty");
const advised = { settings: { ...settingsWith(), warnings: [emptied] } };

function textOf(facts: Facts, isVerbose = false, chosen?: string[]): string[] {
  return printReport(evaluate(facts, chosen), (_tone, text) => text, isVerbose);
}

test("a healthy ensemble gets one line", () => {
  expect(textOf(running())).toEqual(["0 errors, 0 warnings; 18 checks passed (zk1, zk2, zk3)"]);
});

test("errors come before warnings, and equal findings and causes appear once", () => {
  const facts = running(
    {
      all: { refusedWords: ["mntr"], syncs: noWords, openFiles: noWords },
      3: { settings: settingsWith({ forceSync: "no" }) },
    },
    { systems: [] },
  );
  expect(textOf(facts).join("\n")).toMatchInlineSnapshot(`
    "✗ error  unsafe-settings  zk3
        forceSync=no: a power failure loses acknowledged writes.
        Fix: Remove forceSync, and restart the server. → ensemble docs tools/doctor#unsafe-settings
    ! warning  monitoring  zk1, zk2, zk3
        Four-letter words needed for monitoring are disabled: mntr.
        Fix: Add mntr to 4lw.commands.whitelist. → ensemble docs tools/doctor#monitoring
    - not checked  disk-slow, connections
        zk1, zk2, zk3: the word 'mntr' is not allowed.
        To check: allow it.
    1 error, 1 warning; 14 checks passed, 2 not or only partly checked (zk1, zk2, zk3)"
  `);
});

test("a lost quorum is the first line, whatever checks are chosen", () => {
  const facts = running({ all: dead, 3: { state: answers({ mode: null }) } });
  const lines = textOf(facts, false, ["clocks"]);
  expect(lines.slice(0, 2)).toEqual([
    "✗ error  service  the ensemble",
    "    The ensemble is not serving: it has no leader, and 1 of 3 servers responded.",
  ]);
  expect(lines.at(-1)).toMatch(/^DOWN: 4 errors.* 17 skipped/u);
  expect(textOf(running({ all: dead }))[1]).toBe(
    "    The ensemble is not serving: no server responds.",
  );
});

test("servers that hang up on the doctor are not reported as down", () => {
  const facts = running({ all: { state: { kind: "silent", code: "closed", message: "closed" } } });
  const lines = textOf(facts);
  expect(lines[1]).toContain("cannot be checked from here");
  expect(lines[2]).toContain("maxClientCnxns");
  expect(lines.at(-1)).toMatch(/^UNKNOWN: /u);
  expect(exitCodeOfReport(evaluate(facts), {}, true)).toBe(1);
});

test("--verbose lists the checks that have passed or were skipped", () => {
  expect(textOf(running(), true, ["voters"]).slice(1, 3)).toEqual([
    "✓ passed  voters  the ensemble survives the loss of any one host",
    "- skipped  disk-fills",
  ]);
});

test("advice is marked", () => {
  expect(textOf(running({ 2: advised }))[0]).toBe("! warning (advice)  unsafe-settings  zk2");
});

test("text from servers cannot control the terminal", () => {
  const path = "/a\u001B[2J\nb";
  const facts = running({}, { largest: [{ path, kind: "data", bytes: 1e6, children: 0 }] });
  expect(textOf(facts)[1]).toContain(String.raw`/a\x1b[2J\x0ab`);
});

test.each([
  ["healthy", running(), { strict: true }, 0],
  ["a warning", warned, {}, 0],
  ["a warning, strict", warned, { strict: true }, 1],
  ["advice, strict", running({ 2: advised }), { strict: true }, 0],
  [
    "advice and a warning",
    running({ 1: { refusedWords: ["ruok"] }, 2: advised }),
    { strict: true },
    1,
  ],
  ["an error", running({ 1: dead }), {}, 1],
  ["down", running({ all: dead }), {}, 4],
  ["not checked, strict", running({ 1: { syncs: noWords } }), { strict: true }, 0],
  [
    "the same, chosen",
    running({ 1: { syncs: noWords } }),
    { strict: true, only: ["disk-slow"] },
    1,
  ],
])("exit code: %s", (_name, facts, flags, code) => {
  expect(exitCodeOfReport(evaluate(facts), flags)).toBe(code);
});

test("an answer of another form is refused", () => {
  expect(readAnswer("host", { server_id: 1, host: {} })).toMatchObject({ code: "badAnswer" });
});
