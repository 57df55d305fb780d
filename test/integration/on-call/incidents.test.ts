/** For each incident, a tool names the server and the cause, and its step ends the incident. */
import { expect, test } from "vitest";
import { TestAuthority } from "../../support/certificates.ts";
import { diskFaultsIn, type DiskFaults } from "../../support/disk-faults-library.ts";
import { digestJaas, saslSteps } from "../../support/quorum-jaas.ts";
import { SERVERS, Site, type Machine } from "./machines.ts";

interface Incident {
  /** Before the first start. */
  readonly prepare?: (site: Site) => void;
  /** Server 1 leads when this is called. */
  readonly stage: (site: Site) => unknown;
  /** @default status */
  readonly tool?: string;
  /** The machine that runs the tool. @default the router */
  readonly place?: number;
  readonly says: readonly RegExp[];
  /** Does what the step says. */
  readonly mend: (site: Site) => unknown;
}

const authority = new TestAuthority();
const disks = new WeakMap<Site, DiskFaults>();
const REPEATS = String.raw`\d+ attempts have failed in the last .*; last error: `;
const open = (site: Site) => site.filter();
const configure = (machine: Machine, lines: string) => machine.edit("zoo.cfg", /$/u, `${lines}\n`);
const RELOAD = "curl --noproxy '*' -X POST -H 'Authorization: ip' 127.0.0.1:8080/commands/reload";
/** A server that cannot listen ends, and leaves only its machine to ask. */
const onMachine3 = {
  tool: "doctor zoo.cfg",
  place: 3,
  prepare: ({ zk3 }: Site) => void (zk3.mayFail = true),
};
const LARGE_WRITE = "ensemble shell create /large $(head -c 20000 /dev/zero | tr '\\0' x)";

function certify(machine: Machine, options: object = {}, issuer = authority): void {
  const host = `zk${machine.id}`;
  const { cert, key } = issuer.issue({ subject: { CN: host }, hosts: [host], ...options });
  machine.write("server.pem", key + cert);
  machine.write("ca.pem", authority.credentials.cert);
}

function withTls({ all }: Site): void {
  for (const machine of all) {
    certify(machine);
    const stores = "ssl.quorum.keyStore.location=server.pem\nssl.quorum.trustStore.location=ca.pem";
    configure(machine, `sslQuorum=true\n${stores}`);
  }
}

function withSasl({ all }: Site): void {
  for (const machine of all) {
    machine.write("jaas.conf", digestJaas());
    configure(machine, `${saslSteps(3)}java.security.auth.login.config=jaas.conf`);
  }
}

/** A change of a file and a restart, which the step takes back. */
function edited(id: number, file: string, from: string, to: string) {
  const change =
    (before: string, after: string) =>
    async ({ all }: Site) => {
      all[id - 1]!.edit(file, new RegExp(before, "gu"), after);
      await all[id - 1]!.restart();
    };
  return { stage: change(from, to), mend: change(to, from) };
}

function tlsIncident(spoil: (machine: Machine) => void, error: string): Incident {
  return {
    prepare: withTls,
    stage: ({ zk3 }) => (spoil(zk3), zk3.restart()),
    says: [
      new RegExp(`^zk3:2181: .*${error}`, "mu"),
      /^Next: give server 3 .* a valid certificate/mu,
    ],
    mend: ({ zk3 }) => (certify(zk3), zk3.restart()),
  };
}

const incidents: Record<string, Incident> = {
  "a follower's quorum port is closed": {
    stage: (site) => site.filter("ip daddr 10.77.3.2 tcp dport 2888 drop"),
    says: [
      new RegExp(
        String.raw`^zk3:2181: Server 1, 2 cannot connect to zk3:2888 \(quorum port\): ${REPEATS}no response`,
        "mu",
      ),
      /^Next: open the quorum and election ports of server 3/mu,
    ],
    async mend(site) {
      const transfer = `ensemble transfer-leader -s ${SERVERS}`;
      const refused = await site.zk1.run(`${transfer} --to 3`);
      expect(refused).toMatchObject({ code: 5, text: expect.stringContaining("its quorum port") });
      await site.zk1.must(transfer);
      expect(await site.leader()).toBe(site.zk2);
      await open(site);
    },
  },
  "the doctor finds that port from another machine": {
    stage: (site) => site.filter("ip daddr 10.77.3.2 tcp dport 2888 reject with tcp reset"),
    tool: "doctor",
    says: [/cannot connect to zk3:2888/u, /Open the quorum and election ports of server 3/u],
    mend: open,
  },
  "the server behind that port is elected, and stands aside": {
    async stage(site) {
      await site.filter("ip daddr 10.77.3.2 tcp dport 2888 drop");
      await site.zk1.stop("SIGKILL");
      await site.until("status", /^3 .* port closed/mu, /^DOWN/u);
      site.zk1.start();
    },
    says: [
      /^DEGRADED.* 3 of 3 voters/u,
      /^[12] +leader/mu,
      /^3 +follower .* port closed/mu,
      /^Next: open the quorum/mu,
    ],
    mend: open,
  },
  "one server cannot reach one quorum port": {
    stage: (site) => site.filter("ip saddr 10.77.2.2 ip daddr 10.77.3.2 tcp dport 2888 drop"),
    says: [/^zk3:2181: Server 2 cannot connect to zk3:2888/mu, /^Next: open .* of server 3/mu],
    mend: open,
  },
  "one machine resolves the leader's name to another machine": {
    async stage({ zk3 }) {
      zk3.edit("hosts", "10.77.1.2 zk1", "10.77.3.1 zk1");
      await zk3.restart();
    },
    place: 3,
    says: [/^(?:DEGRADED|UNKNOWN)/u, /^1 .* unreachable/mu],
    mend: ({ zk3 }) => zk3.edit("hosts", "10.77.3.1 zk1", "10.77.1.2 zk1"),
  },
  "an election port is closed": {
    stage: (site) => site.filter("ip daddr 10.77.2.2 tcp dport 3888 drop"),
    says: [/^zk2:2181: .* zk2:3888 \(election port\)/mu, /^Next: open .* of server 2/mu],
    mend: open,
  },
  "a server may not dial out": {
    async stage(site) {
      await site.filter("ip saddr 10.77.2.2 tcp dport { 2888, 3888 } drop");
      await site.zk2.restart();
    },
    says: [/^zk2:2181: It cannot connect to zk1:2888/mu, /^Next: allow server 2 .* to reach/mu],
    mend: open,
  },
  "large packets to a follower are dropped": {
    async stage(site) {
      await site.filter("ip daddr 10.77.3.2 meta length gt 1200 drop");
      await site.zk1.must(LARGE_WRITE);
    },
    says: [
      /^zk3:2181: It cannot join server 1 at zk1:2888: .*1 attempt has failed/mu,
      /^Next: check the network between server 3 .* including the MTU/mu,
    ],
    mend: open,
  },
  "large packets from the leader are dropped": {
    async stage(site) {
      await site.filter("ip saddr 10.77.1.2 tcp sport 2888 meta length gt 1200 drop");
      await site.zk1.run(LARGE_WRITE);
    },
    says: [/^[23] +leader/mu],
    mend: open,
  },
  "a line has a wrong address": {
    ...edited(2, "zoo.cfg", "server.3=zk3", "server.3=10.77.3.9"),
    says: [
      /^zk2:2181: It cannot connect to 10.77.3.9:2888/mu,
      /^Next: correct the server.N lines of server 2/mu,
    ],
  },
  "a line has a wrong name": {
    ...edited(2, "zoo.cfg", "server.3=zk3", "server.3=zk33.invalid"),
    says: [
      /^zk2:2181: It cannot connect to zk33.invalid:2888/mu,
      /^Next: correct the server.N lines of server 2/mu,
    ],
  },
  "a machine's own name has another address": {
    ...edited(3, "hosts", "10.77.3.2", "10.77.3.9"),
    ...onMachine3,
    says: [
      /server.3 is 'zk3' = 10.77.3.9, which this machine does not have/u,
      /Correct the address/u,
    ],
  },
  "a machine's own name is loopback": {
    ...edited(3, "hosts", "10.77.3.2", "127.0.1.1"),
    says: [
      /^zk3:2181: .*ECONNREFUSED 10.77.3.2/mu,
      /^Next: open .* server 3 .* resolve its name/mu,
    ],
  },
  "a machine has another's id": {
    stage: async ({ zk3 }) => (await zk3.must("echo 2 > data/myid"), zk3.restart()),
    ...onMachine3,
    says: [
      /myid is 2, but this machine has the address of server.? ?3/u,
      /Write the N .* into the file myid/u,
    ],
    mend: async ({ zk3 }) => (await zk3.must("echo 3 > data/myid"), zk3.restart()),
  },
  "a server has a wrong password": {
    prepare: withSasl,
    ...edited(3, "jaas.conf", "s3cret", "other"),
    says: [
      new RegExp(`^zk3:2181: It cannot connect to .*${REPEATS}`, "mu"),
      /^Next: give server 3 .* JAAS password/mu,
    ],
  },
  "a certificate is for another host": tlsIncident(
    (machine) => certify(machine, { subject: { CN: "zk4" }, hosts: ["zk4"] }),
    "zk4",
  ),
  "a certificate is of another authority": tlsIncident(
    (machine) => certify(machine, {}, new TestAuthority("Other")),
    "certificate",
  ),
  "a trust store is of another authority": tlsIncident(
    (machine) => machine.write("ca.pem", new TestAuthority("Other").credentials.cert),
    "certificate",
  ),
  "a server lacks sslQuorum": {
    prepare: withTls,
    ...edited(3, "zoo.cfg", "sslQuorum=true", "sslQuorum=false"),
    says: [/^zk3:2181: .*TLS/mu, /^Next: give server 3 .* ssl.quorum settings/mu],
  },
  "a disk is full": {
    stage: ({ zk2 }) => zk2.run("cat /dev/zero > data/ballast"),
    says: [/^zk2:2181: .*disk/mu, /^Next: .*server 2 .*(?:space|remove other files)/mu],
    mend: ({ zk2 }) => zk2.must("rm data/ballast"),
  },
  "a disk hangs": {
    prepare(site) {
      disks.set(site, diskFaultsIn(site.zk2.folder));
      Object.assign(site.zk2.env, disks.get(site)!.env);
    },
    stage: (site) => (
      disks.get(site)!.begin("hang", "log."),
      site.zk1.must("ensemble shell create /a")
    ),
    says: [/^2 .* disk stalled/mu, /^Next: check the disk of server 2/mu],
    mend: (site) => disks.get(site)!.end(),
  },
  "a clock is an hour ahead": {
    async stage({ zk2 }) {
      zk2.write("clock.cjs", "const { now } = Date; Date.now = () => now() + 3_600_000;");
      zk2.env["NODE_OPTIONS"] = "--require ./clock.cjs";
      await zk2.restart();
    },
    tool: "doctor",
    says: [/zk2:2181.*The clock is .* ahead/su, /Run chrony/u],
    async mend(site) {
      site.zk2.write("clock.cjs", "");
      await site.zk2.restart();
      await site.until("doctor --only clocks", /^(?![^]*ahead)/u);
    },
  },
  "a process is frozen": {
    stage: ({ zk3 }) => zk3.signal("SIGSTOP"),
    says: [/^3 .* frozen/mu, /^Next: check whether server 3/mu],
    mend: ({ zk3 }) => zk3.signal("SIGCONT"),
  },
  "two servers are stopped": {
    stage: ({ zk2, zk3 }) => Promise.all([zk2.stop(), zk3.stop()]),
    says: [/^Next: start server 2 \(zk2:2181\) and server 3 \(zk3:2181\);/mu],
    mend: ({ zk2, zk3 }) => {
      zk2.start();
      zk3.start();
    },
  },
  "a reload is refused": {
    stage: ({ zk2 }) => (zk2.edit("zoo.cfg", "tickTime=2000", "tickTime=2s"), zk2.run(RELOAD)),
    says: [
      /^zk2:2181: 1 attempt has failed .*tickTime/mu,
      /^Next: correct the files of server 2/mu,
    ],
    mend: ({ zk2 }) => (zk2.edit("zoo.cfg", "tickTime=2s", "tickTime=2000"), zk2.run(RELOAD)),
  },
};

test.concurrent.each(Object.entries(incidents))("%s", async (_, incident) => {
  await using site = new Site();
  await site.boot();
  incident.prepare?.(site);
  await site.start();

  await incident.stage(site);

  const text = await site.untilOn(
    site.all[(incident.place ?? 0) - 1] ?? site.router,
    incident.tool ?? "status",
    incident.says,
  );
  expect(text).not.toMatch(/^(?:Next|Then): wait/mu);
  await incident.mend(site);
  await site.whenWell();
  await site.zk2.must("ensemble shell create /after");
});
