/** Reads the console's built page. The single-file bundle replaces this module. */
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { errnoOf } from "../base/index.ts";
import type { PageFiles } from "./http/serve-page.ts";

export function readConsolePage(): PageFiles {
  const file = fileURLToPath(new URL("../../dist/console/page.json", import.meta.url));
  try {
    return JSON.parse(readFileSync(file, "utf8")) as PageFiles;
  } catch (error) {
    if (errnoOf(error) === "ENOENT" && error instanceof Error) {
      error.message = `The console's page is missing ('${file}'): run 'npm run build:console'`;
    }
    throw error;
  }
}
