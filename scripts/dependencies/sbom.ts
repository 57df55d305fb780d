/**
 * Writes `sbom.cdx.json`: the packages that Ensemble ships with, in CycloneDX. They are bundled, so
 * npm takes them for development tools, and `npm sbom --omit dev` would drop them.
 */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { findShippedPackages } from "./shipped-packages.ts";

interface Component {
  readonly "bom-ref": string;
  readonly properties?: readonly { readonly name: string }[];
}

interface Sbom {
  readonly metadata: { readonly component: object };
  readonly components: readonly Component[];
  readonly dependencies: readonly { readonly ref: string; readonly dependsOn: string[] }[];
}

const FILE = "sbom.cdx.json";

const shipped = new Set((await findShippedPackages()).values());

const args = ["sbom", "--sbom-format=cyclonedx", "--sbom-type=application", "--package-lock-only"];
const all = JSON.parse(
  execFileSync("npm", [...args, "--include=dev"], { encoding: "utf8", maxBuffer: 2 ** 26 }),
) as Sbom;
const components = all.components
  .filter((component) => shipped.has(component["bom-ref"]))
  .map((component) => ({
    ...component,
    // Scanners skip what is marked for development.
    scope: "required",
    properties: component.properties?.filter(({ name }) => name !== "cdx:npm:package:development"),
  }));
const dependencies = all.dependencies
  .filter(({ ref }) => shipped.has(ref))
  .map(({ ref, dependsOn }) => ({ ref, dependsOn: dependsOn.filter((one) => shipped.has(one)) }));

const missing = [...shipped].filter((one) => !dependencies.some(({ ref }) => ref === one));
if (missing.length > 0) throw new Error(`Expected npm sbom to list ${missing.join(", ")}`);

// npm names the project after the folder of the checkout.
const metadata = { ...all.metadata, component: { ...all.metadata.component, name: "ensemble" } };
writeFileSync(FILE, `${JSON.stringify({ ...all, metadata, components, dependencies }, null, 2)}\n`);
console.log(`${FILE} lists ${components.length} packages`);
