/** Readiness check of a port between servers: a server that cannot listen there is not ready. */
import type { ListenError } from "../net/listen-error.ts";
import type { ReadinessCheck } from "./readiness.ts";

/** A port between servers; `problem` is the reason why the server cannot listen on it, if any. */
interface Port {
  readonly problem: ListenError | undefined;
}

/**
 * Creates the check of a port.
 *
 * @param consequence - what the problem means for the server, as the beginning of a sentence.
 */
export function portCheck(port: Port, consequence: string): ReadinessCheck {
  return () => {
    const { problem } = port;
    if (problem === undefined) return null;
    return {
      code: problem.code === "EADDRINUSE" ? "port-taken" : "cannot-listen",
      message: `${problem.message}. ${consequence}; retrying every second`,
    };
  };
}
