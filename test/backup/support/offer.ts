/** Serves a small data directory as a restore job does, on loopback. */
import { mkdirSync, writeFileSync } from "node:fs";
import { Server } from "node:http";
import { join } from "node:path";
import { onTestFinished, vi } from "vitest";
import {
  describeOffer,
  fixedOffer,
  offerRestored,
  portOf,
} from "../../../src/backup/restore/offer-restored.ts";
import type { OfferAccess } from "../../../src/backup/index.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

export const OFFERED = ["currentEpoch", "snapshot.1"];

/** Returns the offer's URL, and the directory of its files. */
export async function startOffer(access?: OfferAccess): Promise<{ source: string; home: string }> {
  const dataDir = temporaryFolder();
  const home = join(dataDir, "version-2");
  mkdirSync(home);
  for (const name of OFFERED) writeFileSync(join(home, name), "1");
  const listen = vi.spyOn(Server.prototype, "listen").mockImplementation(function (this: Server) {
    listen.mockRestore();
    return this.listen(0, "127.0.0.1");
  });
  const restored = { zxid: 1n, timeMs: 0, nodeCount: 1 } as never;
  const data = await describeOffer({ dataDir, restored, footprintBytes: 1, archive: "zk" });
  const server = await offerRestored(fixedOffer(data), "token", 0, access);
  onTestFinished(() => void server.close());
  return { source: `http://127.0.0.1:${portOf(server)}/token/`, home };
}
