/**
 * The storage of the commit that introduced data format 2 encrypts, but its server has no setting
 * for that yet. Node.js loads this file before that server. It gives the server's storage the keys
 * in the file `keys` of the working folder.
 */
import { join } from "node:path";
import type * as Storages from "../../../src/storage/index.ts";

const file = join(process.argv[1]!, "../../storage/index.ts");
const { Storage, readKeyFile } = (await import(file)) as typeof Storages;
const open = Storage.open.bind(Storage);
Storage.open = (options) => open({ ...options, keys: readKeyFile("keys") });
