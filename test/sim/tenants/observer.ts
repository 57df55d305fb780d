/** Tells each machine which replica runs on it, and how to hand its leadership over. */
import { ServerFacts } from "../../../src/server/admin/index.ts";
import { currentProcess } from "../machine/process.ts";
import { Site } from "./site.ts";

export function installObserver(): void {
  const attach = Reflect.get(ServerFacts.prototype, "attach");
  ServerFacts.prototype.attach = function (this: ServerFacts, parts): void {
    attach.call(this, parts);
    const here = currentProcess();
    if (!(here.host instanceof Site)) return;
    const server = here.host.servers.find(({ process }) => process === here)!;
    server.takesPart(parts.replica);
    server.canHandOver(parts.clients.leadership);
  };
}
