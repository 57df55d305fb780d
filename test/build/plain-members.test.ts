import { join } from "node:path";
import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import { ROOT } from "../../scripts/build/module-ids.ts";
import { plainMembers, withPlainMembers } from "../../scripts/build/plain-members.ts";

/** Returns the enumerable part of the last statement's value. */
function resultOf(code: string): unknown {
  return structuredClone(runInNewContext(withPlainMembers("a.ts", code)));
}

test("fields, methods and accessors keep their meaning, and texts stay as they are", () => {
  const code = `// Größe 😀 #count
    class Counter {
      static #step = 2;
      #count = 1;
      get #twice() { return 2 * this.#count; }
      #add(other) { this.#count += other?.#twice + Counter.#step; return this; }
      run() { return [this.#add(new Counter()), "this.#count"]; }
    }
    new Counter().run();`;
  expect(resultOf(code)).toEqual([{ count$Counter: 5 }, "this.#count"]);
});

test("namesakes in a subclass, an inner class and a public member stay apart", () => {
  const code = `class Base { #id = 1; id = 2; }
    class Derived extends Base {
      #id = 3;
      #outer = 4;
      inner = ((owner) => new (class Inner { #id = owner.#outer; })())(this);
      unnamed = new (class { #id = 5; seen = this.#id; })();
    }
    new Derived();`;
  expect(resultOf(code)).toEqual({
    id$Base: 1,
    id: 2,
    id$Derived: 3,
    outer$Derived: 4,
    inner: { id$Inner: 4 },
    unnamed: { seen: 5 },
  });
});

test("secrets stay hidden", () => {
  const code = "new (class Link { #secret = 1; #token = 2; #oldPassword = 3; #tokens = 4; })()";
  expect(resultOf(code)).toEqual({ tokens$Link: 4 });
});

test("a brand check is refused, because it would read a variable instead", () => {
  const code = "class A { #id; static has(other) { return #id in other; } }";
  expect(() => withPlainMembers("a.ts", code)).toThrow('instead of "#id in": a.ts');
});

test("only the request path is changed", () => {
  const transform = plainMembers.transform as (code: string, id: string) => string | null;
  const changed = (file: string) => transform("class A { #id; }", join(ROOT, file));
  expect(changed("src/wire/a.ts")).toBe("class A { id$A; }");
  for (const file of ["src/server/auth/a.ts", "src/wires/a.ts", "node_modules/b/src/wire/a.js"]) {
    expect(changed(file)).toBeNull();
  }
});
