/**
 * The process that `ensemble lock` starts as the parent of a command. It loads little, and ends
 * when the command's process group is empty.
 */
import { releaseStreams } from "../system/process/release-streams.ts";
import { Watchdog, type Order, type Report } from "../system/watchdog/index.ts";

// Survive `pkill node` and `pkill -f ensemble`, so that the command is still stopped.
process.title = "lock-watchdog";
// A service manager signals all processes of a service at once.
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT", "SIGUSR1", "SIGUSR2"]) {
  process.on(signal, () => undefined);
}

function report(message: Report): void {
  // The callback also swallows the send error if the lock holder has exited.
  process.send?.(message, () => {
    if (message.type !== "ended") return;
    releaseStreams();
    process.exit(0);
  });
}

const watchdog = new Watchdog(report);
process.on("message", (order: Order) => watchdog.handle(order));
process.on("disconnect", () => watchdog.holderIsGone());
report({ type: "ready" });
