/** Which changes invalidate the pass of a slice. */
import { expect, test } from "vitest";
import { createInputFinder } from "../../.ci/slice-inputs.ts";

const ALWAYS = ["src/a.ts", "new-directory/file", "test/rig.ts", "test/a.test.ts"];
const MANUAL = ["docs/one.md", "docs/sub/two.md", "docs/tutorial.md"];
const OTHERS = ["README.md", ...MANUAL, "test/b.test.ts"];

function findInputs(command: string, code = "") {
  const texts: Record<string, string> = {
    "test/a.test.ts": code,
    "test/rig.ts": 'read("../docs/one.md")',
    "docs/tutorial.md": "bin/ensemble docs one",
  };
  return createInputFinder([...ALWAYS, ...OTHERS], (file) => texts[file] ?? "")(command.split(" "));
}

test.each([
  ["/** See docs/one.md */", []],
  ['/* first */ read("docs/one.md")', ["docs/one.md"]],
  ['import "./rig.ts"', ["docs/one.md"]],
  ['spawn("test/rig.ts")', ["docs/one.md"]],
  ['glob("docs/sub/*.md")', ["docs/sub/two.md"]],
  ['join("docs", page)', MANUAL],
  ['run("docs/tutorial.md")', MANUAL],
  ['read("../README.md")', ["README.md"]],
  ['glob("test/*.test.ts")', ["test/b.test.ts"]],
])("a test with %s also depends on %j", (code, inputs) => {
  expect(findInputs("vitest test/a.test.ts", code)).toEqual([...ALWAYS, ...inputs]);
});

test("a release depends on all pages, and a command without test files on everything", () => {
  expect(findInputs("RELEASE vitest test/a.test.ts")).toEqual([...ALWAYS, "README.md", ...MANUAL]);
  expect(findInputs("npm run site")).toEqual([...ALWAYS, ...OTHERS]);
});

test("a command that names the workflows depends on no page", () => {
  const inputs = ["src/a.ts", ".github/workflows/a.yml"];
  const find = createInputFinder([...inputs, ...OTHERS], () => "");
  expect(find([".ci/workflows", ".github/"])).toEqual(inputs);
});
