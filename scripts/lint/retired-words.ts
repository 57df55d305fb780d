/** An ESLint rule that keeps private words and heavy wordings out, and names what to write. */
import { relative, sep } from "node:path";
import type { Rule } from "eslint";

/** For names, file names and comments. A word also counts as a part of a name. */
const WORDS = [
  { pattern: /\bjudg(e[ds]?|ing|e?ments?)\b/i, instead: "write 'evaluate' or 'check'" },
  { pattern: /\bcur(e[ds]?|ing)\b/i, instead: "write 'fix'" },
  { pattern: /\bwish(e[ds])?\b/i, instead: "write 'request' or 'preference'" },
  { pattern: /\bhandicaps?\b/i, instead: "write 'ineligibility'" },
  { pattern: /\bhindrances?\b/i, instead: "write 'blocker'" },
  { pattern: /\bwhereabouts\b/i, instead: "write 'context' or 'location'" },
  { pattern: /\bsteer(s|ed|ing)?\b/i, instead: "write 'administer' or 'control'" },
  { pattern: /\b(sickness|unfitness)\b/i, instead: "write 'problem'" },
];

/** Wordings that a reader has to read twice; for all text of `src/`, messages included. */
const WORDINGS = [
  { pattern: /\banew\b/i, instead: "write 'again', or 'recreated', 'restarted', 'reread'" },
  { pattern: /\bfor ever\b/i, instead: "write 'permanently' or 'without limit'" },
  { pattern: /\ball the same\b/i, instead: "write 'anyway'" },
  { pattern: /\bmended\b/i, instead: "write 'fixed' or 'repaired'" },
  { pattern: /\b(of our make|servers of ours)\b/i, instead: "write 'Ensemble servers'" },
  { pattern: /\bThe face of\b/, instead: "write 'Public API of'" },
  { pattern: /\b(is|was) said\b|\bsays so\b/i, instead: "write 'reports', 'logs' or 'returns'" },
];

/** Fields of JSON output and of the log. Programs read them, so properties may have these names. */
const PUBLIC_FIELDS = new Set(["cure", "handicap", "hindrance"]);

function isPublicField(node: Rule.Node & { readonly name: string }): boolean {
  const { key, property, shorthand } = node.parent as {
    key?: unknown;
    property?: unknown;
    shorthand?: boolean;
  };
  const isProperty = shorthand !== true && (key === node || property === node);
  return node.type === "Identifier" && isProperty && PUBLIC_FIELDS.has(node.name);
}

export const retiredWords: Rule.RuleModule = {
  meta: { type: "suggestion", schema: [] },
  create(context) {
    const { sourceCode, cwd, filename } = context;
    const file = relative(cwd, filename);
    const check = (text: string, line: number, table: typeof WORDS): void => {
      for (const { pattern, instead } of table) {
        const found = pattern.exec(text);
        if (found === null) continue;
        context.report({ loc: { line, column: 0 }, message: `'${found[0]}': ${instead}` });
      }
    };
    const checkWords = (text: string, line = 1): void => {
      check(text.replace(/[_\d]|(?<=[a-z])(?=[A-Z])|(?=[A-Z][a-z])/g, " "), line, WORDS);
    };
    return {
      "Identifier, PrivateIdentifier"(node: Rule.Node & { readonly name: string }) {
        if (!isPublicField(node)) checkWords(node.name, node.loc?.start.line);
      },
      Program() {
        checkWords(file);
        for (const { value, loc } of sourceCode.getAllComments())
          checkWords(value, loc?.start.line);
        if (!file.startsWith(`src${sep}`)) return;
        sourceCode.lines.forEach((text, index) => check(text, index + 1, WORDINGS));
      },
    };
  },
};
