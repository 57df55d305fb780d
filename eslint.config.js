// Lint rules: typescript-eslint's strict set with types, and the house rules on top of it.
// Formatting belongs to Prettier, the arrows between folders to dependency-cruiser, dead code to
// knip, and headers, markers and the form of file names to test/tidy.test.ts.

import js from "@eslint/js";
import { defineConfig, globalIgnores } from "eslint/config";
import regexp from "eslint-plugin-regexp";
import tseslint from "typescript-eslint";

/** The pure ring: synchronous state machines and codecs; time and randomness are arguments. */
const PURE_RING = [
  "src/{base,wire,tree,zab,health,monitoring}/**/*.ts",
  "src/config/keys/**/*.ts",
  "src/client/session/session.ts",
  "src/storage/**/*-format.ts",
  "src/operator/{desired,plan}/**/*.ts",
];

const TESTS = ["test/**/*.ts"];

const PURE = "is not allowed in the pure ring";

const NO_AMBIENT_STATE = [
  { object: "Date", property: "now", message: `The clock ${PURE}: take the time as an argument.` },
  { object: "Math", property: "random", message: `Chance ${PURE}: take a Random as an argument.` },
];

const NO_PROCESS_CONTROL = ["argv", "env", "exit", "exitCode", "on", "once"].map((property) => ({
  object: "process",
  property,
  message: "Only src/main and src/system/process control the process: pass a value in.",
}));

/** The reader of users' files, and code that reads only what Ensemble or the kernel has written. */
const OWN_READERS = [
  "src/system/files/{user-files,text-files,lock-folder,process-mark}.ts",
  "src/cli/shared/read-text-lines.ts",
  "src/backup/{restore/offer-restored,stores/folder-store}.ts",
  "src/console/read-page.ts",
  "src/diagnose/migration/find-process.ts",
  "src/kube/cluster-domain.ts",
  "src/server/{host/read-memory-limit,host/read-proc,metrics/file-descriptors}.ts",
  "src/storage/folders/node-files.ts",
  "src/system/{installation,process/{check-encoding,pipe-input,release-streams},watchdog/process-group}.ts",
];

const USE_THE_READER =
  "Read a user's file with system/files/user-files.ts, which takes byte-order marks and UTF-16, " +
  "and has a limit. Code that reads other files belongs into OWN_READERS.";

const NO_RAW_READING = ["fs", "fs/promises", "node:fs", "node:fs/promises"].map((name) => ({
  name,
  importNames:
    "default promises createReadStream openAsBlob read readFile readFileSync readSync".split(" "),
  message: USE_THE_READER,
}));

const NO_ENDLESS_READING = {
  name: "node:stream/consumers",
  message: "Use 'readStream' of system/, which has a limit.",
};

const SYNTAX_EVERYWHERE = [
  {
    // `list[i]!` is how a loop says that its index is in range (noUncheckedIndexedAccess makes
    // every element optional). Anywhere else `!` hides a case that somebody should think about.
    selector: "TSNonNullExpression:not([expression.computed=true])",
    message: "Use '!' only on an indexed element; otherwise check the value, or assert it.",
  },
  { selector: "ExportDefaultDeclaration", message: "Use a named export." },
  { selector: "ExportAllDeclaration", message: "Name what is exported: no 'export *'." },
  {
    selector: "MemberExpression[object.callee.name='readUserBytes'][property.name='toString']",
    message: "Use 'readUserText' or its kin, which take byte-order marks and UTF-16.",
  },
  {
    selector: "CallExpression[callee.object.name][callee.property.name='readFile']",
    message: USE_THE_READER,
  },
  {
    selector: "MemberExpression[object.name='AbortSignal'][property.name='any']",
    message: "A signal that lives long holds on to what 'any' makes of it: listen, and let go.",
  },
];

const SYNTAX_SOURCE = [
  ...SYNTAX_EVERYWHERE,
  {
    selector:
      "VariableDeclarator[id.type='ArrayPattern'] > ArrayExpression:not(:has(> SpreadElement))",
    message: "Declare each variable on its own, not as '[a, b] = [x, y]'.",
  },
];

/** The code that handles sessions, nodes and watches, of which there may be millions. */
const LONG_LISTS = [
  "src/{wire,tree,zab,client,recipes}/**/*.ts",
  "src/server/{clients,peers,replica,requests,sessions}/**/*.ts",
];

const noSpreadList = {
  create: (context) => ({
    "CallExpression[callee.property.name=/^(push|unshift|splice)$/] > SpreadElement": (node) => {
      context.report({ node, message: "A call takes only about 100,000 arguments: use a loop." });
    },
  }),
};

const SYNTAX_PURE = [
  { selector: ":function[async=true]", message: `An async function ${PURE}.` },
  { selector: "AwaitExpression", message: `'await' ${PURE}.` },
  { selector: "ForOfStatement[await=true]", message: `'for await' ${PURE}.` },
  {
    selector: "NewExpression[callee.name='Date'][arguments.length=0]",
    message: `The clock ${PURE}: take the time as an argument.`,
  },
];

const GLOBALS_PURE = [
  "Promise",
  "clearImmediate",
  "clearInterval",
  "clearTimeout",
  "console",
  "crypto",
  "fetch",
  "globalThis",
  "performance",
  "process",
  "queueMicrotask",
  "setImmediate",
  "setInterval",
  "setTimeout",
].map((name) => ({ name, message: `'${name}' ${PURE}.` }));

export default defineConfig(
  globalIgnores(["dist/", "coverage/", "reference/", "site/", "data/", "types/", "test/fixtures/"]),
  js.configs.recommended,
  tseslint.configs.strictTypeChecked,
  {
    languageOptions: { parserOptions: { projectService: true } },
    plugins: {
      house: { rules: { "no-spread-list": noSpreadList } },
    },
    linterOptions: { reportUnusedDisableDirectives: "error" },
    rules: {
      // House rules.
      eqeqeq: "error",
      "max-lines-per-function": ["error", { max: 70, skipBlankLines: true, skipComments: true }],
      "max-params": ["error", 4],
      "no-console": "error",
      "no-restricted-syntax": ["error", ...SYNTAX_EVERYWHERE],
      "@typescript-eslint/no-import-type-side-effects": "error",
      "@typescript-eslint/switch-exhaustiveness-check": [
        "error",
        // A number from the wire has no exhaustive list of cases: it needs a default.
        { considerDefaultExhaustiveForUnions: true, requireDefaultForNonUnion: true },
      ],

      // Tuned, because as they stand they forbid plain and safe code.
      "@typescript-eslint/no-confusing-void-expression": ["error", { ignoreArrowShorthand: true }],
      // A failure that was caught as `unknown` and kept may be thrown again.
      "@typescript-eslint/only-throw-error": [
        "error",
        { allowThrowingAny: false, allowThrowingUnknown: true },
      ],
      "@typescript-eslint/no-unused-vars": ["error", { argsIgnorePattern: "^_" }],
      "@typescript-eslint/restrict-template-expressions": [
        "error",
        { allowNumber: true, allowBoolean: true },
      ],

      // Off. Control bytes are ordinary data to a codec.
      "no-control-regex": "off",
      // Off. The rule of our own above allows exactly the use that hot loops need.
      "@typescript-eslint/no-non-null-assertion": "off",
      // Off. Narrowing outlives calls and awaits, so that the rule takes a needed second look at a
      // field (`if (this.closed)` after a callback) for a useless one.
      "@typescript-eslint/no-unnecessary-condition": "off",
      // Off. An adapter implements an asynchronous interface also where it has nothing to wait
      // for, and `async` is what makes its throws rejections.
      "@typescript-eslint/require-await": "off",
    },
  },
  {
    files: ["src/**/*.{ts,tsx}"],
    ignores: ["src/main/**", "src/system/process/**", "src/system/node-floor.ts"],
    rules: {
      "no-restricted-properties": ["error", ...NO_PROCESS_CONTROL],
      "no-restricted-imports": [
        "error",
        { paths: [{ name: "node:process", message: "Use the global 'process'." }] },
      ],
      "@typescript-eslint/naming-convention": [
        "error",
        {
          selector: "variable",
          modifiers: ["const", "global"],
          types: ["boolean", "number", "string"],
          format: ["UPPER_CASE"],
        },
      ],
    },
  },
  {
    // This form of the rule has a name of its own, so that it adds to the lists above and below.
    files: ["src/**/*.{ts,tsx}"],
    ignores: OWN_READERS,
    rules: {
      "@typescript-eslint/no-restricted-imports": [
        "error",
        { paths: [...NO_RAW_READING, NO_ENDLESS_READING] },
      ],
    },
  },
  {
    // An expression takes time in proportion to its input, which may be a megabyte from anybody.
    // `/(?<!:):+$/` does what `/:+$/` does, without a new attempt at each colon.
    files: ["src/**/*.{ts,tsx}"],
    plugins: { regexp },
    rules: {
      "regexp/no-super-linear-backtracking": ["error", { report: "potential" }],
      "regexp/no-super-linear-move": [
        "error",
        { report: "potential", ignorePartial: false, ignoreSticky: false },
      ],
    },
  },
  { files: ["src/**/*.{ts,tsx}"], rules: { "no-restricted-syntax": ["error", ...SYNTAX_SOURCE] } },
  { files: LONG_LISTS, rules: { "house/no-spread-list": "error" } },
  {
    files: PURE_RING,
    rules: {
      "no-restricted-globals": ["error", ...GLOBALS_PURE],
      "no-restricted-properties": ["error", ...NO_AMBIENT_STATE],
      "no-restricted-syntax": ["error", ...SYNTAX_SOURCE, ...SYNTAX_PURE],
      "no-restricted-imports": [
        "error",
        { patterns: [{ group: ["node:*"], message: `Node's modules are not for the pure ring.` }] },
      ],
    },
  },
  {
    files: [
      "src/{main,cli,system/process}/**",
      "src/system/node-floor.ts",
      "{bench,scripts,.ci}/**",
    ],
    rules: { "no-console": "off" },
  },
  {
    files: ["src/**/*.{ts,tsx}", "bench/**/*.ts"],
    // What explains the code does not count: it must not be a reason to cut a file, or itself.
    rules: { "max-lines": ["error", { max: 600, skipComments: true }] },
  },
  {
    files: TESTS,
    rules: {
      "max-lines-per-function": "off",
      "no-console": "off",
      "no-restricted-syntax": ["error", ...SYNTAX_EVERYWHERE.slice(1)],
      "no-restricted-imports": [
        "error",
        {
          paths: [
            { name: "vitest", importNames: ["it"], message: "Use 'test'." },
            {
              name: "fast-check",
              message: "Use support/seeded-fast-check.ts, which fixes the seed.",
            },
          ],
        },
      ],
      // expect.any() and its kin are `any` by design.
      "@typescript-eslint/no-unsafe-assignment": "off",
    },
  },
  { files: ["test/support/seeded-fast-check.ts"], rules: { "no-restricted-imports": "off" } },
  { files: ["*.config.ts", "*.config.js"], rules: { "no-restricted-syntax": "off" } },
  {
    // Outside the TypeScript project: linted without types.
    files: ["**/*.{js,cjs,mjs}"],
    extends: [tseslint.configs.disableTypeChecked],
    languageOptions: { globals: { module: "writable", process: "readonly" } },
  },
);
