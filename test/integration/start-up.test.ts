/** What the bundled command loads for a short job. Loading is most of that job's CPU time. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { ENTRY_POINT } from "../support/entry-point.ts";
import { runCommand } from "../support/processes/run-command.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { startLeader } from "./support/in-process-server.ts";

const FILES_MAX = 20;
const BYTES_MAX = 580_000;

/** Texts from the server's configuration, other commands, winston and valibot. */
const FOREIGN_CODE = ["function parseServerConfig", "registerBackup(", "winston:", "ValiError"];

/** Node.js loads these for `node:tls`, and for an `import` of `node:crypto` or `node:dns`. */
const COSTLY_BUILTINS = [
  "tls",
  "internal/crypto/webcrypto",
  "internal/dns/promises",
  "zlib",
  "http",
];

const RECORDER = `
const files = [];
require("node:module").registerHooks({
  load(url, context, next) {
    if (url.startsWith("file:")) files.push(url);
    return next(url, context);
  },
});
process.on("exit", () => {
  const builtins = process.moduleLoadList.map((entry) => entry.replace("NativeModule ", ""));
  require("node:fs").writeFileSync("loaded.json", JSON.stringify({ files, builtins }));
});`;

async function record(...args: string[]) {
  const cwd = temporaryFolder();
  writeFileSync(join(cwd, "recorder.cjs"), RECORDER);
  const words = ["--require", "./recorder.cjs", ENTRY_POINT, ...args];
  await runCommand(process.execPath, words, { cwd });
  const text = readFileSync(join(cwd, "loaded.json"), "utf8");
  const { files, builtins } = JSON.parse(text) as { files: string[]; builtins: string[] };
  const code = files.map((url) => readFileSync(new URL(url), "utf8")).join("");
  return {
    files,
    bytes: code.length,
    foreignCode: FOREIGN_CODE.filter((each) => code.includes(each)),
    costlyBuiltins: COSTLY_BUILTINS.filter((each) => builtins.includes(each)),
  };
}

test("shell get loads a few files, and nothing of the server, the logger or TLS", async () => {
  const port = await startLeader("admin.enableServer=false");
  const loaded = await record("shell", "-s", `127.0.0.1:${port}`, "get", "/zookeeper");
  expect(loaded.foreignCode).toEqual([]);
  expect(loaded.costlyBuiltins).toEqual([]);
  expect(loaded.files.length, loaded.files.join("\n")).toBeLessThanOrEqual(FILES_MAX);
  expect(loaded.bytes).toBeLessThanOrEqual(BYTES_MAX);
});

test("the record shows what the help loads: the definitions of all commands", async () => {
  const { files, foreignCode } = await record("--help");
  expect(files.length).toBeGreaterThan(FILES_MAX);
  expect(foreignCode).toEqual(expect.arrayContaining(FOREIGN_CODE.slice(0, 2)));
});
