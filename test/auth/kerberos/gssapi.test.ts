import { describe, expect, test } from "vitest";
import type { SaslStep } from "../../../src/auth/index.ts";
import { frame, unwrap, wrap, writeFlags } from "../../../src/auth/kerberos/gss-tokens.ts";
import {
  GssapiAcceptor,
  GssapiInitiator,
  KerberosError,
  ReplayCache,
  formatPrincipal,
  type Ticket,
} from "../../../src/auth/kerberos/index.ts";
import { Key, Usage } from "../../../src/auth/kerberos/key.ts";
import { writeServiceRequest } from "../../../src/auth/kerberos/records.ts";
import { NOW_MS, damagedCopies, issue, named, newEntry, runLogin } from "./support/realm.ts";

const entry = newEntry("zookeeper/zk1");
const ticket = issue(entry);

function acceptor(replays = new ReplayCache()): GssapiAcceptor {
  const keys = () => [entry];
  return new GssapiAcceptor({ keys, replays, wallMs: () => NOW_MS, userOf: formatPrincipal });
}

function present(presented: Ticket, nowMs = NOW_MS): string {
  return runLogin(new GssapiInitiator(presented, nowMs), acceptor());
}

function tokenOf(step: SaslStep): Buffer {
  if (step.kind !== "challenge") throw new Error(`Expected a challenge, found ${step.kind}`);
  return step.token;
}

describe("the acceptor", () => {
  test.each([
    [-300, "alice@A.TEST"],
    [300, "alice@A.TEST"],
    [-301, "failed: the clock of alice@A.TEST is 301 s behind: expected at most 300 s"],
    [301, "failed: the clock of alice@A.TEST is 301 s ahead: expected at most 300 s"],
  ])("evaluates a clock that is off by %i s", (seconds, outcome) => {
    expect(present(ticket, NOW_MS + seconds * 1000)).toBe(outcome);
  });

  test.each([
    ["expired at 2029-12-31T23:54:59", issue(entry, { endMs: NOW_MS - 301_000 })],
    ["is not valid until 2030-01-01T00:05:01", issue(entry, { startMs: NOW_MS + 301_000 })],
    ["is marked as invalid", issue(entry, { flags: 2 ** (31 - 7) })],
    ["is anonymous", issue(entry, { flags: 2 ** (31 - 16) })],
    ["realms that the KDC has not checked", issue(entry, { path: "B.TEST" })],
    ["found zookeeper/zk2@A.TEST", issue(newEntry("zookeeper/zk2"))],
    ["no AES key in the keytab decrypts", issue(newEntry("zookeeper/zk1"))],
    ["does not belong to the ticket of alice", { ...ticket, client: named("root") }],
    ["does not belong to the ticket", { ...ticket, sessionKey: Key.random(18) }],
  ])("refuses a ticket: %s", (reason, presented) => {
    expect(present(presented)).toContain(reason);
  });

  test("refuses a session key of a type that is not permitted", () => {
    const rules = { skewMs: 1000, sessionKeys: { types: [], source: "permitted_enctypes" } };
    const service = { keys: () => [entry], replays: new ReplayCache(), wallMs: () => NOW_MS };
    const strict = new GssapiAcceptor({ ...service, rules, userOf: formatPrincipal });
    expect(runLogin(new GssapiInitiator(ticket, NOW_MS), strict)).toContain("does not permit");
  });

  test("accepts a path of realms that the KDC has checked", () => {
    const options = { client: named("bob@C.TEST"), path: "B.TEST", flags: 2 ** (31 - 12) };
    expect(present(issue(entry, options))).toBe("bob@C.TEST");
  });

  test("refuses a replay, and every damaged copy of it", () => {
    const replays = new ReplayCache();
    const token = new GssapiInitiator(ticket, NOW_MS).start();
    expect(acceptor(replays).step(token).kind).toBe("challenge");
    const reason = "the request of alice@A.TEST is a replay";
    expect(acceptor(replays).step(token)).toEqual({ kind: "failed", reason });
    const kinds = damagedCopies(token).map((copy) => acceptor(replays).step(copy).kind);
    expect(new Set(kinds)).toEqual(new Set(["failed"]));
  });

  test("refuses a mutual login that was recorded at another server", () => {
    const [initiator, first, second] = [
      new GssapiInitiator(ticket, NOW_MS),
      acceptor(),
      acceptor(),
    ];
    const request = initiator.start();
    const empty = initiator.step(tokenOf(first.step(request)));
    const choice = initiator.step(tokenOf(first.step(empty)));
    expect(first.step(choice).kind).toBe("accepted");
    const kinds = [request, empty, choice].map((message) => second.step(message).kind);
    expect(kinds).toEqual(["challenge", "challenge", "failed"]);
  });

  test("gives a connection one attempt, of a bounded size", () => {
    const once = acceptor();
    expect(once.step(Buffer.alloc(200_000))).toHaveProperty(
      "reason",
      "expected at most 131072 bytes, found 200000",
    );
    expect(runLogin(new GssapiInitiator(ticket, NOW_MS), once)).toContain("the exchange is over");
  });

  test.each([
    ["\x01\x01\0\0root", { kind: "accepted", user: "alice@A.TEST" }],
    ["\x04\0\0\0", { kind: "failed" }],
    ["\x01", { kind: "failed" }],
  ])("evaluates the choice %j of a client that wants no proof", (choice, outcome) => {
    const request = writeServiceRequest(ticket, {
      usage: Usage.authenticator,
      checksum: writeFlags(0),
      nowMs: NOW_MS,
      microseconds: 0,
    });
    const sequences = { initiator: 0, acceptor: 0 };
    const context = { key: ticket.sessionKey, isAcceptorKey: false, sequences };
    const server = acceptor();
    const offer = tokenOf(server.step(frame("request", request)));
    expect(unwrap(context, "acceptor", offer)).toEqual(Buffer.of(1, 0, 0, 0));
    expect(server.step(wrap(context, "initiator", Buffer.from(choice)))).toMatchObject(outcome);
  });
});

test("the initiator refuses the proof of another login, and its damaged copies", () => {
  const proof = tokenOf(acceptor().step(new GssapiInitiator(ticket, NOW_MS).start()));
  const later = new GssapiInitiator(ticket, NOW_MS + 1000);
  expect(() => later.step(proof)).toThrow("did not prove that it is zookeeper/zk1@A.TEST");
  for (const copy of damagedCopies(proof)) expect(() => later.step(copy)).toThrow(KerberosError);
  expect(later.isComplete).toBe(false);
});

test("a wrapped message may be rotated, but neither changed nor sent back", () => {
  const context = { key: entry.key, isAcceptorKey: true, sequences: { initiator: 7, acceptor: 7 } };
  const token = wrap(context, "acceptor", Buffer.from("hello"));
  const rotated = Buffer.concat([token.subarray(0, 16), token.subarray(21), Buffer.from("hello")]);
  rotated.writeUInt16BE(12, 6);
  expect(unwrap(context, "acceptor", rotated).toString()).toBe("hello");
  expect(() => unwrap(context, "initiator", token)).toThrow(KerberosError);
  for (const copy of damagedCopies(token)) {
    expect(() => unwrap(context, "acceptor", copy)).toThrow(KerberosError);
  }
});

describe("the replay cache", () => {
  test("keeps an entry for as long as its time is acceptable", () => {
    const cache = new ReplayCache();
    const early = { id: "a", client: "alice", sentMs: 300_000 };
    expect([cache.admit(early, 0), cache.admit(early, 600_000)]).toEqual([true, false]);
    cache.admit({ ...early, id: "b", sentMs: 600_001 }, 600_001);
    expect(cache.size).toBe(1);
  });

  test.each([1, 100])("stays bounded and admits no replay, with %i clients", (clients) => {
    const cache = new ReplayCache(10);
    const uses = Array.from({ length: 100 }, (_, index) => {
      return { id: String(index), client: String(index % clients), sentMs: index };
    });
    expect(uses.filter((use) => cache.admit(use, 0))).toEqual(uses);
    expect(cache.size).toBeLessThanOrEqual(20);
    expect(uses.filter((use) => cache.admit(use, 0))).toEqual([]);
  });

  test("admits others while one client fills it", () => {
    const cache = new ReplayCache(10);
    for (let index = 0; index < 100; index += 1) {
      cache.admit({ id: String(index), client: "busy", sentMs: 200_000 + index }, 0);
    }
    expect(cache.admit({ id: "a", client: "alice", sentMs: 0 }, 0)).toBe(true);
  });
});
