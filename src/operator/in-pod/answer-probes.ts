/** Keeps a pod's probes from ending long work before its server starts, such as a download. */
import { TextServer, probePage } from "../../system/http/index.ts";
import { pause, systemTimers } from "../../system/index.ts";
import { MEMBER_PORTS } from "../desired/child.ts";
import { STARTED_OR_LOADING } from "../desired/pod-template.ts";

/** Answers from `afterMs` on. The port is free again when the result settles. */
export async function answerProbesDuring(
  work: Promise<void>,
  port: number = MEMBER_PORTS.admin,
  afterMs = 30_000,
): Promise<void> {
  const server = new TextServer({
    "/startupz": (url) => probePage(url === STARTED_OR_LOADING ? [] : ["Preparing the volume"]),
    "/livez": () => probePage([]),
  });
  const ended = new AbortController();
  const settled = Promise.allSettled([work]).then(() => ended.abort());
  await pause(systemTimers, afterMs, ended.signal);
  // The member's server reports a port that is in use.
  await Promise.allSettled([settled, ended.signal.aborted ? settled : server.listen(port)]);
  await server.close();
  return work;
}
