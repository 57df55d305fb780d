/** Tells each machine which replica has started on it. */
import { Replica } from "../../../src/server/replica/replica.ts";
import { runningProcess } from "../machine/process.ts";
import type { Server } from "../servers/world.ts";

let servers: readonly Server[] = [];

export function observe(machines: readonly Server[]): void {
  servers = machines;
}

/** To be called once per thread. */
export function installObserver(): void {
  const start = Reflect.get(Replica.prototype, "start");
  Replica.prototype.start = function (this: Replica, election): void {
    servers.find(({ process }) => process === runningProcess())?.takesPart(this);
    start.call(this, election);
  };
}
