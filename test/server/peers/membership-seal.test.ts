/** Which memberships a server believes from a sender that it cannot check. */
import { expect, test } from "vitest";
import { isSealedFor, sealOf } from "../../../src/server/peers/membership-seal.ts";
import { decodeNotification, encodeNotification } from "../../../src/wire/index.ts";
import { formatQuorumConfig, type Notification } from "../../../src/wire/index.ts";
import { VOTE, configOf } from "./support/proving-server.ts";

const [key, otherKey] = [{ secret: Buffer.alloc(32, 1) }, { secret: Buffer.alloc(32, 2) }];
const own = configOf({ 1: 3881 }).servers.get(1n)!;
const grown = formatQuorumConfig(configOf({ 1: 3881, 4: 3884 }));
const ofCopy = formatQuorumConfig(configOf({ 1: 4881, 4: 4884 }));

const ancestry = { asOf: 7n, writeZxid: 5n, epochs: [{ tag: "a", after: 0n, epoch: 1 }] };
const standing = { ancestry, historyId: "own", currentEpoch: 1, lastZxid: 7n };

function received(sent: Partial<Notification> = {}, changed: Partial<Notification> = {}) {
  const vote = { ...VOTE, config: grown, ensembleId: "own", standing, ...sent };
  return decodeNotification(encodeNotification({ ...vote, seal: sealOf(vote, key), ...changed }));
}

test.for([
  ["under the shared key", received(), key, true],
  ["under another key", received(), otherKey, false],
  ["of another membership", received({ config: ofCopy }, { config: grown }), key, false],
  ["of another ensemble", received({ ensembleId: "other" }, { ensembleId: "own" }), key, false],
  ["of another history", received({}, { standing: undefined }), key, false],
  ["of a copy", received({ config: ofCopy }), key, false],
  ["of a membership that cannot be read", received({ config: `${grown}\nlater=1` }), key, false],
  ["that is missing", received({}, { seal: undefined }), key, false],
  ["on a server without a key", received({}, { seal: undefined }), undefined, false],
] as const)("a seal %s", ([, vote, ownKey, isBelieved]) => {
  expect(isSealedFor(own, vote, ownKey)).toBe(isBelieved);
});
