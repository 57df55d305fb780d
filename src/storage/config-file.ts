/**
 * The file `activeConfig`, beside the epoch files. It holds, as text, the ensemble's configuration
 * that this server knows to be in force. Configurations proposed later are in the log. The file is
 * replaced as a whole, and stays with the data that it belongs to. ZooKeeper has no such file and
 * ignores it.
 */
import type { Folder, TextWriter } from "./folders/folder.ts";

const ACTIVE_NAME = "activeConfig";

/** Far larger than a configuration with 255 servers. */
const CONFIG_BYTES_MAX = 1024 * 1024;

export function saveActiveConfig(folder: TextWriter, text: string): Promise<void> {
  return folder.replaceText(ACTIVE_NAME, text);
}

/** Returns the saved configuration, or null when none was ever saved. */
export function readActiveConfig(folder: Folder): Promise<string | null> {
  return folder.readText(ACTIVE_NAME, CONFIG_BYTES_MAX);
}
