/** Builds the files of the console's page. Its packages are bundled, so users install none. */
import { globSync, readFileSync } from "node:fs";
import { resolve } from "node:path";
import { build, type OutputChunk } from "rolldown";
import type { PageFiles } from "../../src/console/index.ts";
import { ROOT, isPackageFile } from "./module-ids.ts";
import { formatNotices } from "./single/notices.ts";

const FOLDER = "src/console/page";
const PLOT_STYLES = resolve(ROOT, "node_modules/uplot/dist/uPlot.min.css");

export async function buildPage(): Promise<PageFiles> {
  const scripts = await bundleScripts();
  const read = (file: string): string => readFileSync(file, "utf8").replaceAll("\r\n", "\n");
  const styles = [
    PLOT_STYLES,
    ...globSync(`${FOLDER}/*.css`),
    ...globSync(`${FOLDER}/*/*.css`).sort(),
  ];
  // Styles and icon are in the HTML, so that the first paint waits for no second request.
  const icon = `data:image/svg+xml;base64,${btoa(read(`${FOLDER}/icon.svg`))}`;
  const html = read(`${FOLDER}/index.html`)
    .replace("<style>", () => `<style>${styles.map(read).join("\n")}`)
    .replace(/"(?:\.\.\/)?icon\.svg"/gu, `"${icon}"`);
  return {
    ...Object.fromEntries(scripts.map(({ fileName, code }) => [fileName, code])),
    "index.html": html,
    "licences.txt": formatNotices(sourcesOf(scripts)),
  };
}

/** Returns the files that the page's scripts are made of, and the styles from packages. */
export async function findPageSources(): Promise<string[]> {
  return sourcesOf(await bundleScripts());
}

function sourcesOf(scripts: readonly OutputChunk[]): string[] {
  return [PLOT_STYLES, ...scripts.flatMap(({ moduleIds }) => moduleIds)];
}

async function bundleScripts(): Promise<OutputChunk[]> {
  const { output } = await build({
    cwd: ROOT,
    input: { console: `./${FOLDER}/main.tsx` },
    platform: "browser",
    tsconfig: `${FOLDER}/tsconfig.json`,
    treeshake: { moduleSideEffects: (id) => (isPackageFile(id) ? undefined : false) },
    write: false,
    output: { minify: true, comments: false, chunkFileNames: "[name]-[hash].js" },
  });
  return output.filter((file) => file.type === "chunk");
}
