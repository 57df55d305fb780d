/**
 * Lists `/d0` at each message, and answers with the number of children. It is a thread of its own,
 * so that receiving a long reply does not delay the client that measures.
 */
import { parentPort, workerData } from "node:worker_threads";
import { connectTo } from "./large-tree.ts";
import { encodeGetChildren } from "./raw-frames.ts";

const connection = await connectTo(workerData as number);
parentPort?.on("message", () => {
  void connection.request(encodeGetChildren(1, "/d0")).then(({ body }) => {
    let count = 0;
    for (let at = 4; at < body.length; at += 4 + body.readInt32BE(at)) count += 1;
    parentPort?.postMessage(count);
  });
});
parentPort?.postMessage("ready");
