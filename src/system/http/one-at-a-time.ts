/** Limits HTTP pipelining. Node starts all requests that a read holds, which may be thousands. */
import type { RequestListener } from "node:http";
import type { Socket } from "node:net";

/** The requests of a connection that wait for an earlier answer. One more closes it. */
const PIPELINED_MAX = 16;

/** Returns a listener that gets a connection's next request only after the last answer. */
export function oneAtATime(listener: RequestListener): RequestListener {
  const waiting = new WeakMap<Socket, number>();
  return (request, response) => {
    const { socket } = request;
    const count = (change: number): number => {
      const sum = (waiting.get(socket) ?? 0) + change;
      waiting.set(socket, sum);
      return sum;
    };
    if (response.socket !== null) listener(request, response);
    else if (count(1) > PIPELINED_MAX) socket.destroy();
    else {
      response.once("socket", () => {
        count(-1);
        // Node is still handing the connection over, and would finish an early answer twice.
        process.nextTick(listener, request, response);
      });
    }
  };
}
