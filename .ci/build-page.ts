/** Builds the files of the console's page. Its packages are bundled, so users install none. */
import { globSync, readFileSync } from "node:fs";
import { build } from "rolldown";
import type { PageFiles } from "../src/console/index.ts";
import { formatNotices } from "./single/notices.ts";

const FOLDER = "src/console/page";

export async function buildPage(): Promise<PageFiles> {
  const { output } = await build({
    input: { console: `./${FOLDER}/main.tsx` },
    platform: "browser",
    tsconfig: `${FOLDER}/tsconfig.json`,
    treeshake: { moduleSideEffects: (id) => (id.includes("/node_modules/") ? undefined : false) },
    write: false,
    output: { minify: true, comments: false, chunkFileNames: "[name]-[hash].js" },
  });
  const scripts = output.filter((file) => file.type === "chunk");
  const read = (file: string): string => readFileSync(file, "utf8");
  const styles = [
    "node_modules/uplot/dist/uPlot.min.css",
    ...globSync(`${FOLDER}/*.css`),
    ...globSync(`${FOLDER}/*/*.css`).sort(),
  ];
  return {
    ...Object.fromEntries(scripts.map(({ fileName, code }) => [fileName, code])),
    "index.html": read(`${FOLDER}/index.html`),
    "icon.svg": read(`${FOLDER}/icon.svg`),
    "console.css": styles.map(read).join("\n"),
    "licences.txt": formatNotices(scripts.flatMap(({ moduleIds }) => moduleIds)),
  };
}
