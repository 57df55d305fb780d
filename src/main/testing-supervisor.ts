/**
 * The process that `startEnsemble` starts as the parent of its servers. It cleans up and ends at a
 * signal, and when the test's process is gone.
 */
import { Supervisor, answerCall, type Call } from "../testing/supervisor/index.ts";

const supervisor = new Supervisor();

function end(): void {
  void supervisor.close().then(() => process.exit(0));
}

for (const event of ["disconnect", "SIGTERM", "SIGINT", "SIGHUP"]) process.on(event, end);
process.on("message", (call: Call) => {
  // The callback swallows the send error if the test has exited.
  void answerCall(supervisor, call).then((reply) => process.send?.(reply, () => undefined));
});
if (!process.connected) end();
