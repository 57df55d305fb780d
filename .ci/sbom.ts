/**
 * Writes `sbom.cdx.json`: the packages that Ensemble ships with, in CycloneDX. The lock file
 * decides which these are. `npm sbom --omit dev` would also drop each shipped package that a
 * development tool uses too.
 */
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";

interface Lock {
  readonly packages: Readonly<Record<string, { name?: string; version: string; dev?: boolean }>>;
}

interface Sbom {
  readonly metadata: { readonly component: object };
  readonly components: readonly { readonly "bom-ref": string }[];
  readonly dependencies: readonly { readonly ref: string; readonly dependsOn: string[] }[];
}

const FILE = "sbom.cdx.json";

const { packages } = JSON.parse(readFileSync("package-lock.json", "utf8")) as Lock;
const shipped = new Set(
  Object.entries(packages)
    .filter(([, { dev }]) => dev !== true)
    .map(
      ([path, { name = path.replace(/.*node_modules\//u, ""), version }]) => `${name}@${version}`,
    ),
);

const args = ["sbom", "--sbom-format=cyclonedx", "--sbom-type=application", "--package-lock-only"];
const all = JSON.parse(execFileSync("npm", args, { encoding: "utf8", maxBuffer: 2 ** 26 })) as Sbom;
const components = all.components.filter((component) => shipped.has(component["bom-ref"]));
const dependencies = all.dependencies
  .filter(({ ref }) => shipped.has(ref))
  .map(({ ref, dependsOn }) => ({ ref, dependsOn: dependsOn.filter((one) => shipped.has(one)) }));

const missing = [...shipped].filter((one) => !dependencies.some(({ ref }) => ref === one));
if (missing.length > 0) throw new Error(`Expected npm sbom to list ${missing.join(", ")}`);

// npm names the project after the folder of the checkout.
const metadata = { ...all.metadata, component: { ...all.metadata.component, name: "ensemble" } };
writeFileSync(FILE, `${JSON.stringify({ ...all, metadata, components, dependencies }, null, 2)}\n`);
console.log(`${FILE} lists ${components.length} packages`);
