/** The bundler treats the paths of Windows like those of POSIX. */
import { posix, win32 } from "node:path";
import { expect, test } from "vitest";
import { programOptions } from "../../scripts/build/bundle-options.ts";
import { packageFolderOf } from "../../scripts/build/module-ids.ts";

test.each([
  ["/clone/src/a.ts", undefined],
  ["/clone/node_modules/a/node_modules/@b/c/lib/d.js", "/clone/node_modules/a/node_modules/@b/c"],
  ["C:\\clone\\node_modules\\a\\b.js", "C:/clone/node_modules/a"],
])("%s belongs to the package in %s", (id, folder) => {
  expect(packageFolderOf(id)).toBe(folder);
});

test.each([
  ["src/main/start.ts", true],
  ["src/system/node-floor.ts", true],
  ["src/base/index.ts", false],
  ["node_modules/express/index.js", undefined],
  ["node_modules/@kubernetes/client-node/dist/index.js", false],
])("%s has side effects: %s", (file, expected) => {
  for (const id of [posix.join("/clone", file), win32.join("C:\\clone", file)]) {
    expect(programOptions.treeshake.moduleSideEffects(id, false)).toBe(expected);
  }
});
