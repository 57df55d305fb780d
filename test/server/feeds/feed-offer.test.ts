/** A server sends an archiver to the quorum port only if that port would admit it. */
import { expect, test } from "vitest";
import type { ServerConfig } from "../../../src/config/index.ts";
import { quorumPortTerms } from "../../../src/server/feeds/quorum-port-terms.ts";

const tls = (takesPlain: boolean, clientAuth = "need") => ({
  live: { quorumTls: { takesPlain, clientAuth } },
});

test.each([
  [{}, ""],
  [{ takesJoiners: true }, "takesJoiners"],
  [{ takesJoiners: true, ...tls(true) }, "takesJoiners"],
  [tls(false), "takesJoiners needsTls"],
  [tls(true), "takesJoiners needsTls"],
  [tls(false, "none"), "needsTls"],
  [{ ...tls(false), reconfigEnabled: false }, "needsTls"],
  [{ quorumSasl: { isRequired: false } }, "takesJoiners needsLogin"],
  [{ quorumSasl: { isRequired: true }, ...tls(true) }, "takesJoiners needsLogin"],
])("with reconfigEnabled and %j, the offer has %j", (settings, expected) => {
  const usual = { reconfigEnabled: true, takesJoiners: false, quorumSasl: null };
  const config = { ...usual, live: { quorumTls: null }, ...settings } as ServerConfig;
  const terms = Object.entries(quorumPortTerms(config, false));
  expect(terms.flatMap(([name, isSet]) => (isSet ? name : [])).join(" ")).toBe(expected);
});
