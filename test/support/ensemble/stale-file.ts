/** A member whose configuration file names only addresses that its ensemble does not use. */
import { writeFileSync } from "node:fs";
import { expect } from "vitest";
import { findFreePorts } from "../processes/ports.ts";
import { formatZooCfg } from "./member-layout.ts";
import { reconfigure, startListing } from "./reconfiguration.ts";
import type { TestEnsemble } from "./test-ensemble.ts";

/** Starts three reconfigurable servers, reconfigures them, and restarts server 1 with such a file. */
export async function startWithStaleFile(group: TestEnsemble): Promise<void> {
  for (const id of group.ids) await startListing(group, id, group.ids, { 3: "observer" });
  await group.whenServing();
  const { text } = await reconfigure(group, [2], { add: [group.serverLine(3)] });
  const client = await group.client(1);
  await expect.poll(async () => (await client.getConfig()).text).toBe(text);
  await client.close();
  await group.stop(1);
  const { host, ports, dataFolder, zooCfgPath } = group.member(1);
  const free = await findFreePorts(8);
  const lines = [ports.client, free.pop()!, free.pop()!].map(
    (port, index) => `server.${index + 1}=${host}:${free.pop()!}:${free.pop()!};${host}:${port}\n`,
  );
  writeFileSync(
    zooCfgPath,
    formatZooCfg({ ...group.config, dataDir: dataFolder }) + lines.join(""),
  );
  await group.startServer(1);
  await group.whenServing([2, 3]);
}
