/** Which server a single command uses if `-s` follows it. */
import { once } from "node:events";
import { createServer, type AddressInfo } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { readTrailingServer } from "../../../src/cli/shell/trailing-server.ts";
import { ShellRun } from "./support/run-shell.ts";

/** Returns the address of a server that hangs up, so that the error names it. */
async function listen(): Promise<string> {
  const server = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test.each([
  ["get /x -s PROD", "PROD", true],
  ["ls -s PROD/app /x", "PROD", true],
  ["get /x --server PROD", "PROD", true],
  ["get /x -s true", "USUAL", true],
  ["-s USUAL create /x -s PROD", "USUAL", true],
  ["set /x -s prod", "USUAL", true],
  ["-s USUAL get /x -s PROD", "USUAL", true],
  ["-server USUAL get /x -s PROD", "USUAL", true],
  ["-server USUAL create /x -s data", "USUAL", false],
  ["get /x -s", "USUAL", false],
  ["create -s /x PROD", "USUAL", false],
  ["watch /x -- echo -s PROD", "USUAL", false],
])("'%s' connects to %s; warns: %s", async (line, server, warns) => {
  const [usual, prod] = [await listen(), await listen()];
  const fill = (text: string): string => text.replace("USUAL", usual).replace("PROD", prod);
  vi.stubEnv("ENSEMBLE_SERVER", usual);
  onTestFinished(() => void vi.unstubAllEnvs());
  const { told } = await new ShellRun(["shell", "-t", "1ms", ...fill(line).split(" ")]).done;
  expect(told.startsWith(`warning: using the server ${fill(server)}`)).toBe(warns);
  expect(told.trim().split("\n").at(-1)).toContain(fill(server));
});

test.each([
  ["set", "prod:2181"],
  ["set", "::1"],
  ["create", "a:2181, b:2181"],
])("%s does not write '%s' to the default server", (name, data) => {
  const chosen = { server: "usual", isDefault: true };
  expect(() => readTrailingServer([name, "/x", "-s", data], chosen, vi.fn())).toThrow(
    "may be the server or the data",
  );
});

test.each([
  ["a, b", 1],
  ["two words", 0],
])("the data '%s' causes %i warnings", (data, count) => {
  const [words, remark] = [["create", "/x", "-s", data], vi.fn()];
  const read = readTrailingServer(words, { server: "usual", isDefault: true }, remark);
  expect(read).toEqual({ words, server: "usual" });
  expect(remark).toHaveBeenCalledTimes(count);
});
