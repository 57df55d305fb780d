/** Tracks unencrypted and exposed files for the safety report. */
import type { Clock } from "../../base/index.ts";
import type { ServerConfig } from "../../config/index.ts";
import { findPlainFiles } from "../../storage/index.ts";
import { findKeyBesideData, findReadableFiles } from "./exposed-files.ts";
import { CachedSearch } from "./cached-search.ts";
import type { FileFacts } from "./safety-rule.ts";

/** People move and remove such files at any time. */
const FRESH_MS = 10_000;

export class FileWatch extends CachedSearch<FileFacts> {
  constructor(config: ServerConfig, clock: Clock) {
    const none = { plainFiles: null, readableFiles: [], keyBesideData: null };
    super(none, () => readFacts(config), clock, FRESH_MS);
  }
}

async function readFacts(config: ServerConfig): Promise<FileFacts> {
  const { diskEncryption, dataDir, dataLogDir } = config;
  const encrypts = diskEncryption?.isDecryptOnly === false;
  return {
    plainFiles: encrypts ? await findPlainFiles([dataDir, dataLogDir]) : null,
    readableFiles: await findReadableFiles(config),
    keyBesideData: await findKeyBesideData(config),
  };
}
