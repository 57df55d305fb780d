/** The part of a feed's offer that tells an archiver whether to try the quorum port. */
import type { ServerConfig } from "../../config/index.ts";
import type { FeedOffer } from "../../wire/index.ts";

/** Returns what an archiver must show on the quorum port. Without proof, it gets only a feed. */
export function quorumPortTerms(
  { takesJoiners, reconfigEnabled, quorumSasl, live: { quorumTls } }: ServerConfig,
  isLedByZooKeeper: boolean,
): Pick<FeedOffer, "takesJoiners" | "needsTls" | "needsLogin"> {
  const needsTls = quorumTls?.takesPlain === false;
  const needsLogin = quorumSasl?.isRequired === true;
  const required = { takesJoiners, needsTls, needsLogin };
  if (takesJoiners || isLedByZooKeeper || !reconfigEnabled) return required;
  if (needsLogin) return { ...required, takesJoiners: true };
  if (quorumTls !== null && quorumTls.clientAuth !== "none")
    return { ...required, takesJoiners: true, needsTls: true };
  return quorumSasl === null ? required : { ...required, takesJoiners: true, needsLogin: true };
}
