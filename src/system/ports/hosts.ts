/** The addresses of local members. */
import { isWildcard } from "../../base/index.ts";

/** Members always talk to each other here. The user may move their other ports. */
export const LOCAL_HOST = "127.0.0.1";

/** Returns the address at which this machine reaches a port that listens on `host`. */
export function dialledHost(host: string): string {
  return isWildcard(host) ? LOCAL_HOST : host;
}
