/** Which memberships a server believes from a sender that it cannot check. */
import { expect, test } from "vitest";
import { isSealedFor, sealOf } from "../../../src/server/peers/membership-seal.ts";
import { formatQuorumConfig } from "../../../src/wire/index.ts";
import { VOTE, configOf } from "./support/proving-server.ts";

const [key, otherKey] = [{ secret: Buffer.alloc(32, 1) }, { secret: Buffer.alloc(32, 2) }];
const own = configOf({ 1: 3881 }).servers.get(1n)!;
const grown = formatQuorumConfig(configOf({ 1: 3881, 4: 3884 }));
const ofCopy = formatQuorumConfig(configOf({ 1: 4881, 4: 4884 }));

test.for([
  ["under the shared key", grown, sealOf(grown, key), key, true],
  ["under another key", grown, sealOf(grown, otherKey), key, false],
  ["of another membership", grown, sealOf(ofCopy, key), key, false],
  ["of a copy", ofCopy, sealOf(ofCopy, key), key, false],
  ["that is missing", grown, undefined, key, false],
  ["on a server without a key", grown, undefined, undefined, false],
] as const)("a seal %s", ([, config, seal, ownKey, isBelieved]) => {
  expect(isSealedFor(own, { ...VOTE, config, seal }, ownKey)).toBe(isBelieved);
});
