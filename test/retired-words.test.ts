import { Linter } from "eslint";
import { expect, test } from "vitest";
import { retiredWords } from "../scripts/lint/retired-words.ts";

function lint(code: string, file = "src/a.js"): string[] {
  const plugins = { house: { rules: { words: retiredWords } } };
  const found = new Linter().verify(code, { plugins, rules: { "house/words": "error" } }, file);
  return found.map(({ message }) => message);
}

test.each([
  ["let describeCure;", "'Cure': write 'fix'"],
  ["let ALL_CURES;", "'CURES': write 'fix'"],
  ["const { cure } = finding;", "'cure': write 'fix'"],
  ["class A { #hindrance; }", "'hindrance': write 'blocker'"],
  ["// Judges a member.", "'Judges': write 'evaluate' or 'check'"],
  ["log('It starts all the same');", "'all the same': write 'anyway'"],
])("names the replacement in: %s", (code, message) => {
  expect(lint(code)).toContain(message);
});

test("reads the name of the file", () => {
  expect(lint("", "src/cures/a.js")).toEqual(["'cures': write 'fix'"]);
});

test("allows longer words, and public fields", () => {
  expect(lint("const isSecure = { cure: finding.cure };")).toEqual([]);
});
