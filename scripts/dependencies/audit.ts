/**
 * Asks the registry for known vulnerabilities of the packages that Ensemble ships with. The exit
 * code is 1 if there are any, or if npm fails for another reason than the registry.
 */
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { evaluateAudit } from "./read-audit.ts";
import { findShippedPackages } from "./shipped-packages.ts";

const args = ["audit", "--json", "--include=dev", "--fetch-timeout=20000", "--fetch-retries=1"];
const { stdout, error } = spawnSync("npm", args, {
  encoding: "utf8",
  stdio: ["ignore", "pipe", "inherit"],
});
if (error !== undefined) throw new Error("Cannot run npm audit", { cause: error });

const { outcome, text } = evaluateAudit(stdout, new Set((await findShippedPackages()).keys()));
console.log(outcome === "passed" ? text : `\n!!! ${text}\n`);
// In a slice, an audit that did not run counts like a skipped test.
const reports = process.env["ENSEMBLE_REPORT_DIR"];
if (outcome === "skipped" && reports !== undefined) {
  const report = { name: "npm audit", seconds: 0, passed: 0, failures: [], skipped: [text] };
  writeFileSync(join(reports, "audit.json"), JSON.stringify([report]));
}
process.exitCode = outcome === "failed" ? 1 : 0;
