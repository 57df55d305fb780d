/** TLS between servers: who is admitted, and what changes while the servers run. */
import { connect as connectPlain, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { describe, expect, onTestFinished, test } from "vitest";
import { loadServerConfig } from "../../src/config/index.ts";
import { checkEnvironment } from "../../src/server/index.ts";
import { systemTimers } from "../../src/system/timers.ts";
import { PacketType } from "../../src/wire/index.ts";
import { getsAnswerOn, greetingOf, introductionOf } from "../support/ensemble/claim-id.ts";
import { TestAuthority, type Credentials } from "../support/certificates.ts";
import { fingerprintOf } from "../support/mounted-secret.ts";
import { findFreePorts } from "../support/processes/ports.ts";
import { connect } from "../support/strict-client.ts";
import { POLL, TlsMember, authority, handOver, whenServing } from "./support/tls-member.ts";

type Three = [TlsMember, TlsMember, TlsMember];

const other = new TestAuthority("Other authority");
const SESSION = { sessionTimeoutMs: 40_000 };

/** Writes without a pause. A lost connection would fail the write that is under way. */
async function startLoad(clients: readonly Awaited<ReturnType<typeof connect>>[]) {
  await clients[0]!.create("/load");
  const failures: unknown[] = [];
  let count = 0;
  let isStopped = false;
  const loops = clients.map(async (client) => {
    try {
      for (; !isStopped; count++) await client.setData("/load", "x");
    } catch (error) {
      failures.push(error);
    }
    await client.close();
  });
  const stop = async (): Promise<unknown[]> => {
    isStopped = true;
    await Promise.all(loops);
    return failures;
  };
  onTestFinished(async () => {
    await stop();
  });
  const advance = async (): Promise<void> => {
    const before = count;
    await expect.poll(() => count, POLL).toBeGreaterThan(before + 20);
  };
  return { advance, stop };
}

/** Introduces a server on a port; returns whether it gets any answer before the connection ends. */
function isAnswered(
  to: TlsMember,
  kind: "quorum" | "election",
  sid: bigint,
  own: Partial<Credentials> | null,
): Promise<boolean> {
  const where = { host: to.host, port: to.layout.ports[kind] };
  const socket: Socket =
    own === null
      ? connectPlain(where)
      : connectTls({ ...where, ...own, ca: authority.credentials.cert });
  const introduction = introductionOf(sid, undefined, PacketType.followerInfo);
  return getsAnswerOn(socket, kind === "quorum" ? introduction : greetingOf(sid));
}

describe("With sslQuorum", () => {
  test("an observer learns from a follower, and no connection is plain", async () => {
    const members = await TlsMember.layOut(3, [3]);
    const [port] = await findFreePorts(1);
    const voters = members.slice(0, 2);
    for (const voter of voters) await voter.startWithTls(`observerMasterPort=${port!}`);
    const leader = await whenServing(voters);
    const writer = await connect(leader.address);
    await writer.create("/large", Buffer.alloc(900_000, 7));
    await writer.close();
    await members[2]!.startWithTls(`observerMasterPort=${port!}`);
    await whenServing(members);
    const reader = await connect(members[2]!.address);
    await reader.sync("/");
    expect((await reader.exists("/large"))?.dataLength).toBe(900_000);
    await reader.close();
    const follower = voters.find((voter) => voter !== leader)!;
    expect(await follower.connections("quorum")).toContainEqual(expect.objectContaining({ id: 3 }));
    for (const member of members) {
      expect(new Set((await member.connections()).map(({ tls }) => tls))).toEqual(new Set([true]));
    }
  });

  test("only the certificate of a member gets an answer under its id (CVE-2018-8012, CVE-2026-24281)", async () => {
    const [first, second, absent] = (await TlsMember.layOut(3)) as Three;
    for (const one of [first, second]) await one.startWithTls("ensemble.ssl.quorum.guests=guest");
    const leader = await whenServing([first, second]);
    // The connections come from the address whose name in the DNS is localhost.
    const [stranger, guest] = ["localhost", "guest"].map((CN) =>
      authority.issue({ subject: { CN } }),
    );
    const refused = [null, {}, absent.issueBy(other), stranger!, guest!, first.own];
    for (const kind of ["quorum", "election"] as const) {
      for (const own of refused) expect(await isAnswered(leader, kind, 3n, own)).toBe(false);
      expect(await isAnswered(leader, kind, 3n, absent.own)).toBe(true);
    }
    expect(leader.warnings).toContain("Refusing a server: it connects without TLS");
    await expect
      .poll(() => leader.metric("tls_peers_refused_total"), POLL)
      .toBeGreaterThanOrEqual(12);
    leader.set("ssl.quorum.hostnameVerification=false");
    expect(await isAnswered(leader, "election", 3n, stranger!)).toBe(true);
  });

  test("a server refuses the one that it dials, if its certificate is for another host", async () => {
    const [first, second] = (await TlsMember.layOut(3)) as Three;
    first.secret.update({ own: second.own });
    for (const one of [first, second]) await one.startWithTls();
    const reason = "certificate is for 'IP Address:127.0.0.2', not for 127.0.0.1";
    expect(first.warnings).toContain(`may fail with these files: the ${reason}`);
    await expect.poll(() => second.warnings, POLL).toContain(`with TLS: its ${reason}`);
    first.secret.update({ own: first.own });
    await whenServing([first, second]);
  });

  test("a new server joins as a guest, and stays as a member", async () => {
    const members = (await TlsMember.layOut(3)) as Three;
    const [first, second, joiner] = members;
    const old = [first, second];
    for (const one of old) one.forget(3);
    for (const one of old) await one.startWithTls("reconfigEnabled=true");
    const leader = await whenServing(old);
    expect(await isAnswered(leader, "quorum", 3n, joiner.own)).toBe(false);
    expect(leader.warnings).toContain("expected a host of server.N or ensemble.ssl.quorum.guests");
    const { zooCfgPath, ports } = joiner.layout;
    joiner.set(`${joiner.secret.lines()}sslQuorum=true\nreconfigEnabled=true`);
    const check = () => checkEnvironment(loadServerConfig(zooCfgPath), systemTimers);
    const refusal: unknown = expect.stringContaining("it refuses this server's certificate");
    await expect.poll(check, POLL).toEqual([refusal, refusal]);
    // With reconfiguration, servers rewrite their files, so a line may be needed again.
    const setGuests = async (names: string): Promise<void> => {
      const key = "ensemble.ssl.quorum.guests";
      for (const one of old) {
        await expect.poll(() => one.set(`${key}=${names}`)?.applied, POLL).toEqual([key]);
      }
    };
    await setGuests(joiner.host);
    await joiner.start();
    await whenServing(members);
    const client = await connect(leader.address);
    await client.reconfigure({
      add: [`server.3=${joiner.host}:${ports.quorum}:${ports.election};${joiner.address}`],
    });
    await client.close();
    await setGuests("");
    await handOver(members);
    await expect.poll(check, POLL).toEqual([]);
  });

  test("a revoked member loses its connections, and returns with a new certificate", async () => {
    const members = await TlsMember.layOut(3);
    for (const one of members) {
      one.secret.update({ lists: authority.revoke([]) });
      await one.startWithTls(`ensemble.ssl.quorum.crlFile=${one.secret.crlFile}`);
    }
    const leader = await whenServing(members);
    const revoked = members.find((one) => one !== leader)!;
    for (const one of members) one.secret.update({ lists: authority.revoke([revoked.own]) });
    await expect.poll(() => leader.warnings, POLL).toMatch(/Refusing a server: .* revoked/u);
    await expect.poll(() => revoked.mode(), POLL).toBeUndefined();
    expect(await isAnswered(leader, "quorum", BigInt(revoked.layout.id), revoked.own)).toBe(false);
    revoked.secret.update({ own: revoked.issueBy(authority) });
    await whenServing(members);
  });
});

describe("A running ensemble", () => {
  test("changes from plain to TLS without a restart", async () => {
    const members = (await TlsMember.layOut(3)) as Three;
    const [first, second, last] = members;
    for (const one of members) await one.start();
    const leader = await whenServing(members);
    const load = await startLoad(
      await Promise.all(members.map((one) => connect(one.address, SESSION))),
    );

    expect(() => first.set(`${second.secret.lines()}portUnification=true`)).toThrow(
      "not for 127.0.0.1",
    );
    expect(await first.ask("/commands/tls")).toMatchObject({ port_unification: false });
    for (const one of [first, second]) {
      expect(one.set(`${one.secret.lines()}portUnification=true`)?.awaitingRestart).toEqual([]);
    }
    const readiness = () => first.ask("/commands/tls_members");
    await expect.poll(readiness, POLL).toMatchObject({
      ready: false,
      members: [
        { id: 2, problem: null },
        { id: 3, problem: expect.stringContaining("does not accept TLS") },
      ],
    });
    expect(
      await checkEnvironment(loadServerConfig(first.layout.zooCfgPath), systemTimers),
    ).toContainEqual(expect.stringMatching(/^server 3 at .* is not ready for TLS/u));
    last.set(`${last.secret.lines()}portUnification=true`);
    await expect.poll(readiness, POLL).toMatchObject({ ready: true });

    for (const one of members) one.set("sslQuorum=true");
    await load.advance();
    expect(await load.stop()).toEqual([]);
    expect(await leader.ask("/readyz")).toMatchObject({
      status: "ok",
      warnings: [{ code: "plain-links" }],
    });
    expect(await leader.metric("tls_plain_links")).toBe(2);

    await handOver(members);
    for (const one of members) one.set("portUnification=false");
    for (const one of members) {
      const kinds = async () => new Set((await one.connections()).map(({ tls }) => tls));
      await expect.poll(kinds, POLL).toEqual(new Set([true]));
      await expect.poll(() => one.ask("/readyz"), POLL).toEqual({ status: "ok" });
    }
    await handOver(members);
  });

  test("replaces its authority under load, with no failed request or lost link", async () => {
    const members = await TlsMember.layOut(3);
    const renewed = members.map((one) => one.issueBy(other));
    for (const one of members) {
      await one.startWithTls(
        `${one.secret.lines("ssl")}client.portUnification=true\nssl.clientAuth=none`,
      );
    }
    const leader = await whenServing(members);
    // All client ports are at the address of the first member.
    const connectTrusting = ({ credentials }: TestAuthority) =>
      connect(members[0]!.address, { ...SESSION, tls: { ca: credentials.cert } });
    const load = await startLoad(
      await Promise.all([
        connectTrusting(authority),
        ...members.map((one) => connect(one.address, SESSION)),
      ]),
    );
    const links = await leader.connections("quorum");

    // A certificate that comes before its authority has to wait for it.
    leader.secret.update({ own: renewed[members.indexOf(leader)]! });
    await expect
      .poll(() => leader.ask("/readyz"), POLL)
      .toMatchObject({ status: "ok", warnings: [{ code: "tls-files-refused" }] });
    leader.secret.update({ own: leader.own });

    const steps = [
      () => ({ trusted: [authority, other] }),
      (at: number) => ({ own: renewed[at]! }),
      () => ({ trusted: [other] }),
    ];
    for (const step of steps) {
      for (const [at, one] of members.entries()) {
        one.secret.update(step(at));
        await expect
          .poll(() => one.ask("/commands/tls_members"), POLL)
          .toMatchObject({ ready: true });
        await load.advance();
      }
    }
    expect(await load.stop()).toEqual([]);
    expect(await leader.connections("quorum")).toEqual(links);
    await (await connectTrusting(other)).close();
    for (const [at, one] of members.entries()) {
      const loaded = {
        certificate: { fingerprint: fingerprintOf(renewed[at]!) },
        trusted: [{ fingerprint: fingerprintOf(other.credentials) }],
      };
      expect(await one.ask("/commands/tls")).toMatchObject({
        loaded: { quorum: loaded, client: loaded },
        warnings: [],
      });
    }
    await handOver(members);
  });
});
