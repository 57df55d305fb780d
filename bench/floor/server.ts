/**
 * A server of the floor: it makes the system calls of a real server, and next to nothing else. No
 * tuning can make a server on Node.js faster than that. It prints a line when it serves.
 *
 *     node server.ts ID SERVERS CLIENT_PORT LEADER_PORT
 */
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { Turns } from "../../src/server/replica/turns.ts";
import { systemTimers } from "../../src/system/timers.ts";
import { eventually } from "../../test/support/eventually.ts";
import { Clients } from "./clients.ts";
import { Quorum } from "./quorum.ts";

const [id = 0, serverCount = 1, clientPort = 0, leaderPort = 0] = process.argv.slice(2).map(Number);
const [host, noDelay] = ["127.0.0.1", true];

const turns = new Turns(systemTimers, {
  begin: () => undefined,
  work: () => quorum.takeTurn(),
  flush: () => clients.flush(),
});
const schedule = (): void => turns.schedule();

const clients: Clients = new Clients(() => quorum.writes);
const quorum = new Quorum(id, (frames, isOwn) => clients.apply(frames, isOwn), schedule);

if (id === 0) {
  const links = createServer({ noDelay }, (socket) => quorum.addLink(socket));
  await once(links.listen(leaderPort, host), "listening");
  console.log("Leading");
  await eventually("all have joined", () => quorum.linkCount === serverCount - 1, 60_000);
} else {
  const socket = connect({ host, port: leaderPort, noDelay });
  await once(socket, "connect");
  quorum.addLink(socket);
}
const server = createServer({ noDelay }, (socket) => {
  clients.add(socket, schedule);
  turns.extend();
});
await once(server.listen({ host, port: clientPort, backlog: 1024 }), "listening");
console.log("Serving");
