import { expect, test } from "vitest";
import { loadedBy, withConstantBindings } from "../../scripts/build/constant-bindings.ts";

const urlOf = (code: string): string => `data:text/javascript,${encodeURIComponent(code)}`;

test("a part keeps its exports, hoisted functions and inner variables", async () => {
  const code = `import { sep } from "node:path";
    // Größe 😀
    let count = first();
    function first() { return 1; }
    var Counter = class { next() { return sep + ++count; } };
    export { Counter as n, first as t, first as default };`;
  const part = (await import(urlOf(withConstantBindings("a.js", code, new Set())))) as {
    n: new () => { next(): string };
    t(): number;
  };
  expect(Object.keys(part).sort()).toEqual(["default", "n", "t"]);
  expect([new part.n().next(), new part.n().next(), part.t()]).toEqual(["/2", "/3", 1]);
  expect(part.n.name).toBe("Counter");
});

test("only the imports of constant parts become parameters", () => {
  const code = `import { n as live } from "./package.js";
    import { n as one, t as two } from "./own.js";
    import "./effect.js";`;
  const result = withConstantBindings("a.js", code, new Set(["own.js"]));
  expect(result).toContain("(function (one, two) {");
  expect(result.match(/^import /gmu)).toHaveLength(3);
});

test.each(["let later = 1", "var later"])("an export that is declared as %j is refused", (line) => {
  expect(() => withConstantBindings("a.js", `${line}; export { later as t };`, new Set())).toThrow(
    "Expected later in a.js to be a constant",
  );
});

test("parts may share an import, but may not form a cycle", () => {
  const parts = (last: string[]) => [
    { fileName: "a", imports: ["b", "c"] },
    { fileName: "b", imports: ["c", "node:fs"] },
    { fileName: "c", imports: last },
    { fileName: "unused", imports: ["a"] },
  ];
  const load = (all: ReturnType<typeof parts>) => loadedBy(all[0]!, all).map((one) => one.fileName);
  expect(load(parts([]))).toEqual(["c", "b", "a"]);
  expect(() => load(parts(["a"]))).toThrow("Expected no cycle of imports: a, b, c, a");
});
