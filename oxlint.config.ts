// Lint rules: oxlint's rules for correctness, strict rules with types, and the house rules.
// Formatting belongs to oxfmt, the arrows between folders to dependency-cruiser, dead code to
// knip, and headers, markers and the form of file names to test/tidy.test.ts.

import { defineConfig, type DummyRuleMap } from "oxlint";

/** The pure ring: synchronous state machines and codecs; time and randomness are arguments. */
const PURE_RING = [
  "src/{base,wire,tree,zab,health,monitoring}/**/*.ts",
  "src/config/keys/**/*.ts",
  "src/client/session/session.ts",
  "src/storage/**/*-format.ts",
  "src/operator/{desired,plan}/**/*.ts",
];

const SOURCE = ["src/**/*.{ts,tsx}"];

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

const NO_PROCESS_IMPORT = { name: "node:process", message: "Use the global 'process'." };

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
  {
    selector:
      ":matches(Program, Program > ExportNamedDeclaration) > VariableDeclaration[kind='const'] > " +
      "VariableDeclarator[id.name=/[a-z]/]:not([init.regex])" +
      "[init.type=/^(Literal|TemplateLiteral|(Unary|Binary)Expression)$/]",
    message: "Write a module's constant in UPPER_CASE.",
  },
];

/** The code that handles sessions, nodes and watches, of which there may be millions. */
const LONG_LISTS = [
  "src/{client,recipes}/**/*.ts",
  "src/server/{clients,peers,replica,requests,sessions}/**/*.ts",
];
const PURE_LONG_LISTS = ["src/{wire,tree,zab}/**/*.ts", "src/client/session/session.ts"];

const NO_SPREAD_LIST = {
  selector: "CallExpression[callee.property.name=/^(push|unshift|splice)$/] > SpreadElement",
  message: "A call takes only about 100,000 arguments: use a loop.",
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

/** What the strict sets of ESLint and typescript-eslint have beyond the category `correctness` */
const STRICT: DummyRuleMap = {
  "no-array-constructor": "error",
  "no-case-declarations": "error",
  "no-empty": "error",
  "no-fallthrough": "error",
  "no-prototype-builtins": "error",
  "no-regex-spaces": "error",
  "no-unexpected-multiline": "error",
  "no-useless-constructor": "error",
  "no-var": "error",
  "prefer-const": "error",
  "prefer-rest-params": "error",
  "prefer-spread": "error",
  "preserve-caught-error": "error",
  "typescript/no-deprecated": "error",
  "typescript/no-dynamic-delete": "error",
  "typescript/no-empty-object-type": "error",
  "typescript/no-explicit-any": "error",
  "typescript/no-extraneous-class": "error",
  "typescript/no-generated-empty-object-type": "error",
  "typescript/no-import-type-side-effects": "error",
  "typescript/no-invalid-void-type": "error",
  "typescript/no-misused-promises": "error",
  "typescript/no-mixed-enums": "error",
  "typescript/no-namespace": "error",
  "typescript/no-non-null-asserted-nullish-coalescing": "error",
  "typescript/no-require-imports": "error",
  "typescript/no-unnecessary-boolean-literal-compare": "error",
  "typescript/no-unnecessary-template-expression": "error",
  "typescript/no-unnecessary-type-arguments": "error",
  "typescript/no-unnecessary-type-assertion": "error",
  "typescript/no-unnecessary-type-constraint": "error",
  "typescript/no-unnecessary-type-conversion": "error",
  "typescript/no-unnecessary-type-parameters": "error",
  "typescript/no-unsafe-argument": "error",
  "typescript/no-unsafe-assignment": "error",
  "typescript/no-unsafe-call": "error",
  "typescript/no-unsafe-class-instance-assignment": "error",
  "typescript/no-unsafe-enum-assignment": "error",
  "typescript/no-unsafe-enum-comparison": "error",
  "typescript/no-unsafe-function-type": "error",
  "typescript/no-unsafe-member-access": "error",
  "typescript/no-unsafe-return": "error",
  "typescript/prefer-literal-enum-member": "error",
  "typescript/prefer-promise-reject-errors": "error",
  "typescript/prefer-reduce-type-parameter": "error",
  "typescript/prefer-return-this-type": "error",
  "typescript/related-getter-setter-pairs": "error",
  "typescript/unified-signatures": "error",
  "typescript/use-unknown-in-catch-callback-variable": "error",
  "typescript/ban-ts-comment": ["error", { minimumDescriptionLength: 10 }],
  "typescript/restrict-plus-operands": [
    "error",
    {
      allowAny: false,
      allowBoolean: false,
      allowNullish: false,
      allowNumberAndString: false,
      allowRegExp: false,
    },
  ],
  "typescript/return-await": ["error", "error-handling-correctness-only"],
};

/** A later override replaces the whole list of an earlier one. */
function forbidSyntax(...list: { selector: string; message: string }[]): DummyRuleMap {
  return { "eslint-js/no-restricted-syntax": ["error", ...list] };
}

export default defineConfig({
  ignorePatterns: [
    "/dist",
    "/coverage",
    "/reference",
    "/site",
    "/data",
    "/types",
    "/test/fixtures",
  ],
  plugins: ["typescript"],
  jsPlugins: ["eslint-plugin-regexp", { name: "eslint-js", specifier: "oxlint-plugin-eslint" }],
  options: { denyWarnings: true, reportUnusedDisableDirectives: "error" },
  env: { node: true },
  categories: { correctness: "error" },
  rules: {
    ...STRICT,

    // oxlint's own form of this rule overlooks reads after a loop.
    "eslint-js/no-useless-assignment": "error",

    // House rules.
    eqeqeq: "error",
    "max-lines-per-function": ["error", { max: 70, skipBlankLines: true, skipComments: true }],
    "max-params": ["error", 4],
    "no-console": "error",
    ...forbidSyntax(...SYNTAX_EVERYWHERE),
    "typescript/switch-exhaustiveness-check": [
      "error",
      // A number from the wire has no exhaustive list of cases: it needs a default.
      { considerDefaultExhaustiveForUnions: true, requireDefaultForNonUnion: true },
    ],

    // Tuned, because as they stand they forbid plain and safe code.
    "no-unused-vars": ["error", { argsIgnorePattern: "^_" }],
    "typescript/no-confusing-void-expression": ["error", { ignoreArrowShorthand: true }],
    // A failure that was caught as `unknown` and kept may be thrown again.
    "typescript/only-throw-error": [
      "error",
      { allowThrowingAny: false, allowThrowingUnknown: true },
    ],
    "typescript/restrict-template-expressions": [
      "error",
      { allowNumber: true, allowBoolean: true },
    ],

    // Off. Control bytes are ordinary data to a codec.
    "no-control-regex": "off",
    // Off. Lists are mostly sorted to compare them, and any fixed order does for that.
    "typescript/require-array-sort-compare": "off",
  },
  overrides: [
    {
      files: SOURCE,
      rules: {
        ...forbidSyntax(...SYNTAX_SOURCE),
        "no-restricted-properties": ["error", ...NO_PROCESS_CONTROL],
        "no-restricted-imports": [
          "error",
          { paths: [NO_PROCESS_IMPORT, ...NO_RAW_READING, NO_ENDLESS_READING] },
        ],
        // An expression takes time in proportion to its input, which may be a megabyte from anybody.
        // `/(?<!:):+$/` does what `/:+$/` does, without a new attempt at each colon.
        "regexp/no-super-linear-backtracking": ["error", { report: "potential" }],
        "regexp/no-super-linear-move": [
          "error",
          { report: "potential", ignorePartial: false, ignoreSticky: false },
        ],
      },
    },
    {
      files: OWN_READERS,
      rules: { "no-restricted-imports": ["error", { paths: [NO_PROCESS_IMPORT] }] },
    },
    {
      files: ["src/{main,system/process}/**", "src/system/node-floor.ts"],
      rules: { "no-restricted-properties": "off" },
    },
    { files: LONG_LISTS, rules: forbidSyntax(...SYNTAX_SOURCE, NO_SPREAD_LIST) },
    {
      files: PURE_RING,
      rules: {
        ...forbidSyntax(...SYNTAX_SOURCE, ...SYNTAX_PURE),
        "no-restricted-globals": ["error", ...GLOBALS_PURE],
        "no-restricted-properties": ["error", ...NO_AMBIENT_STATE],
        "no-restricted-imports": [
          "error",
          {
            paths: NO_RAW_READING,
            patterns: [
              {
                group: ["node:*", "node:*/*"],
                message: `Node's modules are not for the pure ring.`,
              },
            ],
          },
        ],
      },
    },
    {
      files: PURE_LONG_LISTS,
      rules: forbidSyntax(...SYNTAX_SOURCE, ...SYNTAX_PURE, NO_SPREAD_LIST),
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
      files: [...SOURCE, "bench/**/*.ts"],
      // What explains the code does not count: it must not be a reason to cut a file, or itself.
      rules: { "max-lines": ["error", { max: 600, skipComments: true }] },
    },
    {
      files: ["test/**/*.ts"],
      rules: {
        "max-lines-per-function": "off",
        "no-console": "off",
        ...forbidSyntax(...SYNTAX_EVERYWHERE.slice(1)),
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
        // A missing value fails the test, as it should.
        "no-unsafe-optional-chaining": "off",
        // expect.any() and its kin are `any` by design.
        "typescript/no-unsafe-assignment": "off",
      },
    },
    { files: ["test/support/seeded-fast-check.ts"], rules: { "no-restricted-imports": "off" } },
    // Outside the TypeScript project, so that their values have no types.
    {
      files: ["**/*.{js,cjs,mjs}"],
      rules: Object.fromEntries(
        ["argument", "assignment", "call", "member-access", "return"].map((use) => [
          `typescript/no-unsafe-${use}`,
          "off",
        ]),
      ),
    },
    { files: ["*.config.ts"], rules: { "eslint-js/no-restricted-syntax": "off" } },
  ],
});
