/** Writes the console's page where the program reads it. */
import {
  PUBLIC_FILE_MODE,
  PUBLIC_FOLDER_MODE,
  createFolder,
  writeAtomically,
} from "../../src/system/files/index.ts";
import { buildPage } from "./build-page.ts";

createFolder("dist/console", PUBLIC_FOLDER_MODE);
writeAtomically("dist/console/page.json", JSON.stringify(await buildPage()), PUBLIC_FILE_MODE);
