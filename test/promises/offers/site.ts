/** What the observations of one version share: a server, and a folder for files. */
import { startServer, type Server } from "../support/running.ts";
import { scratchFolder } from "../support/scratch-folder.ts";
import type { Version } from "../support/version.ts";

export interface Site extends AsyncDisposable {
  readonly version: Version;
  readonly folder: string;
  readonly server: Server;
}

export async function openSite(version: Version): Promise<Site> {
  const folder = scratchFolder();
  // The backup commands have no login, and the tree has a closed node.
  const lines = ["maxClientCnxns=77", "minSessionTimeout=5000", "ensemble.joiners=true"];
  const server = await startServer(version, folder.path, { isMember: true, lines });
  return {
    version,
    folder: folder.path,
    server,
    async [Symbol.asyncDispose]() {
      await server[Symbol.asyncDispose]();
      folder[Symbol.dispose]();
    },
  };
}
