/**
 * Logins in which one message is damaged, in either direction. An acceptor never throws, an
 * initiator throws only SaslError, and nobody becomes another user.
 */
import { expect, test, vi } from "vitest";
import { DigestMd5Acceptor, DigestMd5Initiator, SaslError } from "../../src/auth/index.ts";
import type { SaslAcceptor, SaslInitiator } from "../../src/auth/index.ts";
import {
  GssapiAcceptor,
  GssapiInitiator,
  ReplayCache,
  formatPrincipal,
} from "../../src/auth/kerberos/index.ts";
import { Key, Usage } from "../../src/auth/kerberos/key.ts";
import { NOW_MS, issue, newEntry } from "../auth/kerberos/support/realm.ts";
import { scaled } from "../support/scale.ts";
import { fixRandomness } from "./support/fix-randomness.ts";
import { FUZZING, fuzz, type Damage } from "./support/fuzz.ts";

// Fixed keys and nonces, so that a seed always gives the same messages.
fixRandomness({
  randomBytes: (count: number) => Buffer.alloc(count, "fixed"),
  randomInt: () => 123_456,
});

type Ends = readonly [SaslInitiator, SaslAcceptor];

const USER = "alice@A.TEST";

function kerberos(keyType: number): Ends {
  const entry = newEntry("zookeeper/zk1", 1, keyType);
  const service = { keys: () => [entry], replays: new ReplayCache(), wallMs: () => NOW_MS };
  const acceptor = new GssapiAcceptor({ ...service, userOf: formatPrincipal });
  return [new GssapiInitiator(issue(entry), NOW_MS), acceptor];
}

function digest(): Ends {
  const acceptor = new DigestMd5Acceptor(new Map([[USER, "s3cret"]]), "nonce");
  return [new DigestMd5Initiator(USER, "s3cret", "cnonce"), acceptor];
}

/** Passes each message through `wire`. Returns the user, or null if either end refuses. */
function logIn([initiator, acceptor]: Ends, wire: Damage = (bytes) => bytes): string | null {
  let message = initiator.start();
  for (let round = 0; round < 5; round++) {
    const step = acceptor.step(wire(message));
    if (step.kind === "failed") return null;
    try {
      if (step.token !== null) message = initiator.step(wire(step.token)) ?? Buffer.alloc(0);
    } catch (error) {
      if (error instanceof SaslError) return null;
      throw error;
    }
    if (step.kind === "accepted") return step.user;
  }
  throw new Error("The login does not end");
}

test.for([
  { name: "DIGEST-MD5", messages: 4, ends: digest },
  { name: "Kerberos with SHA-1", messages: 5, ends: () => kerberos(18) },
  { name: "Kerberos with SHA-2", messages: 5, ends: () => kerberos(19) },
])("$name withstands damaged messages", FUZZING, async ({ messages, ends }) => {
  expect(logIn(ends())).toBe(USER);
  await fuzz(scaled(500), (damage, round) => {
    let count = 0;
    const wire: Damage = (bytes) => (count++ === round % messages ? damage(bytes) : bytes);
    // Both mechanisms leave some bytes unprotected.
    expect([null, USER]).toContain(logIn(ends(), wire));
  });
});

// Every user of a realm can encrypt any bytes as an authenticator.
test.for(["ticket", "authenticator", "serviceReply"] as const)(
  "Kerberos withstands damage inside the encryption of its %s",
  FUZZING,
  async (part) => {
    const encrypt = Reflect.get(Key.prototype, "encrypt");
    const users = new Set<string | null>();
    await fuzz(scaled(400), (damage) => {
      using spy = vi.spyOn(Key.prototype, "encrypt");
      spy.mockImplementation(function (this: Key, usage, plain) {
        return encrypt.call(this, usage, usage === Usage[part] ? damage(plain) : plain);
      });
      users.add(logIn(kerberos(18)));
    });
    users.delete(USER);
    expect([...users]).toEqual([null]);
  },
);
