/** Adds TLS and workers to the simulated Node, and tells each machine which replica runs on it. */
import { Replica } from "../../../src/server/replica/replica.ts";
import { currentProcess } from "../machine/process.ts";
import { installTls } from "../machine/tls.ts";
import { installWorkers } from "../machine/worker-threads.ts";
import { Site } from "./site.ts";

installTls();
await installWorkers();

export function installObserver(): void {
  const start = Reflect.get(Replica.prototype, "start");
  Replica.prototype.start = function (this: Replica, election): void {
    const here = currentProcess();
    if (here.host instanceof Site)
      here.host.servers.find(({ process }) => process === here)!.takesPart(this);
    start.call(this, election);
  };
}
