/** The audit of a project with three dependencies, with the real npm and a registry on loopback. */
import { once } from "node:events";
import { existsSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { expect, test } from "vitest";
import { runCommand } from "../support/processes/run-command.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";

const AUDIT = join(import.meta.dirname, "../../scripts/dependencies/audit.ts");
const version = "1.0.0";
/** The console's page bundles `preact`, but not `tool`. */
const project = {
  dependencies: { sieve: version },
  devDependencies: { preact: version, tool: version },
};
const packages = {
  "": project,
  "node_modules/sieve": { version },
  "node_modules/preact": { version, dev: true },
  "node_modules/tool": { version, dev: true },
};
const advisory = { id: 1, title: "Leaks", url: "urn:1", severity: "low", vulnerable_versions: "*" };
const describe = (name: string) => ({ name, versions: { [version]: { name, version } } });

test.each([
  { status: 200, answer: { tool: [advisory] }, exitCode: 0, text: "No known vulnerabilities" },
  {
    status: 200,
    answer: { preact: [advisory], sieve: [advisory] },
    exitCode: 1,
    text: "preact (low): Leaks, urn:1\nsieve (low): Leaks, urn:1",
  },
  { status: 405, answer: {}, exitCode: 0, text: "!!! The dependency audit is SKIPPED" },
])("the audit reports $text", async ({ status, answer, exitCode, text }) => {
  await using registry = createServer(({ method, url = "" }, response) => {
    response
      .writeHead(status)
      .end(JSON.stringify(method === "POST" ? answer : describe(url.slice(1))));
  }).listen(0, "127.0.0.1");
  await once(registry, "listening");
  const cwd = temporaryFolder();
  writeFileSync(join(cwd, "package.json"), JSON.stringify(project));
  writeFileSync(join(cwd, "package-lock.json"), JSON.stringify({ lockfileVersion: 3, packages }));
  const settings = Object.entries({
    npm_config_registry: `http://127.0.0.1:${(registry.address() as AddressInfo).port}`,
    npm_config_noproxy: "127.0.0.1",
    npm_config_cache: join(cwd, "cache"),
    npm_config_update_notifier: "false",
  });
  // npm reads both spellings, and the machine may have set either.
  const capitals = settings.map(([name, value]) => [name.toUpperCase(), value] as const);
  const env = { ...Object.fromEntries([...settings, ...capitals]), ENSEMBLE_REPORT_DIR: cwd };
  const ran = await runCommand(process.execPath, [AUDIT], { cwd, env, allowFailure: true });
  expect(ran).toMatchObject({ exitCode, stdout: expect.stringContaining(text) });
  expect(existsSync(join(cwd, "audit.json"))).toBe(ran.stdout.includes("SKIPPED"));
});
