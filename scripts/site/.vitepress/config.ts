/** The manual as a site with search: `npm run docs` serves it, and `npm run docs:build` writes it. */
import { cpSync, globSync, readFileSync } from "node:fs";
import { resolve } from "node:path";
import { defineConfig, type DefaultTheme } from "vitepress";
import { toAnchor } from "../../../src/cli/docs/headings.ts";
import { adaptMarkdown, toSitePath } from "../adapt-markdown.ts";
import { MANUAL, readMap, type MapEntry } from "../read-map.ts";

const ROOT = resolve(MANUAL, "..");
const svg = readFileSync(resolve(ROOT, "src/console/page/icon.svg"), "base64");
const icon = `data:image/svg+xml;base64,${svg}`;

function toItem({ title, page, below }: MapEntry): DefaultTheme.SidebarItem {
  const link = `/${toSitePath(page).replace(/(?:index)?\.md$/u, "")}`;
  return {
    text: title,
    link,
    ...(below.length > 0 && { items: below.map(toItem), collapsed: true }),
  };
}

// oxlint-disable-next-line eslint-js/no-restricted-syntax -- VitePress reads the default export
export default defineConfig({
  title: "Ensemble",
  description: "A ZooKeeper-compatible coordination service with a Kubernetes operator",
  srcDir: MANUAL,
  outDir: resolve(ROOT, "site"),
  cacheDir: resolve(ROOT, "node_modules/.cache/vitepress"),
  rewrites: toSitePath,
  // VitePress copies the pictures that pages show, but not the plots that they link to.
  buildEnd: ({ outDir }) => {
    for (const file of globSync("**/*.svg", { cwd: MANUAL })) {
      cpSync(resolve(MANUAL, file), resolve(outDir, file));
    }
  },
  // The index of the search is one large file, which loads at the first search.
  vite: { build: { chunkSizeWarningLimit: 4000 } },
  head: [["link", { rel: "icon", href: icon }]],
  markdown: {
    anchor: { slugify: toAnchor },
    // GitHub shows braces and colons as they are.
    attrs: false,
    emoji: false,
    config: adaptMarkdown,
  },
  themeConfig: {
    logo: icon,
    search: {
      provider: "local",
      options: {
        detailedView: true,
        miniSearch: {
          searchOptions: {
            // Ranks internals last; a boost of 0 would hide them. VitePress sends this function to
            // the browser as source text, so it cannot refer to anything outside itself.
            boostDocument: (id: string) => (id.includes("/internals/") ? 1e-6 : 1),
          },
        },
      },
    },
    outline: [2, 3],
    sidebar: readMap().map(({ title, entries }, index) => {
      return { text: title, items: entries.map(toItem), collapsed: index > 0 };
    }),
  },
});
