import { createServer, type AddressInfo } from "node:net";
import { describe, expect, onTestFinished, test } from "vitest";
import { anyPort, ephemeralPorts } from "../../../src/system/ports/ephemeral-ports.ts";
import { PortClaims } from "../../../src/system/ports/port-claims.ts";
import { choosePorts, renewPorts } from "../../../src/system/ports/choose-ports.ts";
import type { MemberPorts, PortBases } from "../../../src/system/ports/choose-ports.ts";

const HOST = "127.0.0.1";
const ANY: PortBases = { client: 0, peer: 0, admin: 0, metrics: 0 };
const USUAL: PortBases = { client: null, peer: null, admin: null, metrics: null };

/** Returns claims such as another run of `ensemble up` would make. */
function newClaims(): PortClaims {
  const claims = new PortClaims(HOST, "ensemble 'default/other'");
  onTestFinished(() => claims.close());
  return claims;
}

/** Takes a port as another program would: `port`, or any free port for 0. */
async function takePort(port = 0): Promise<number> {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(port, HOST, resolve));
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

function numbersOf(ports: readonly MemberPorts[]): number[] {
  return ports.flatMap(({ id: _, ...numbers }) => Object.values(numbers));
}

/** Chooses ports for three members that do not run, and returns them. */
async function recordPorts(): Promise<MemberPorts[]> {
  const claims = newClaims();
  const recorded = await choosePorts({ ids: [1, 2, 3], recorded: [], bases: ANY }, claims);
  claims.close();
  return recorded;
}

describe("choosePorts()", () => {
  test("chooses distinct ports outside the system's range for outgoing connections", async () => {
    const ports = await recordPorts();
    expect(ports.map(({ id }) => id)).toEqual([1, 2, 3]);
    expect(new Set(numbersOf(ports)).size).toBe(15);
    const { from, to } = ephemeralPorts();
    expect(numbersOf(ports).filter((port) => port >= from && port < to)).toEqual([]);
    const [first] = ports;
    expect(ports.map(({ clientPort }) => clientPort - first!.clientPort)).toEqual([0, 1, 2]);
  });

  test("keeps the recorded ports", async () => {
    const recorded = await recordPorts();
    const choice = { ids: [1, 2, 3], recorded, bases: USUAL };
    expect(await choosePorts(choice, newClaims())).toEqual(recorded);
  });

  test("avoids ports that another run has claimed, even if nobody listens there", async () => {
    const claims = newClaims();
    const choice = { ids: [1, 2, 3], recorded: [], bases: { ...USUAL, client: 0 } };
    const ours = await choosePorts(choice, claims);
    const others = await choosePorts(choice, newClaims());
    expect(new Set([...numbersOf(ours), ...numbersOf(others)]).size).toBe(30);
    const recorded = { ids: [2], recorded: ours, bases: USUAL };
    await expect(choosePorts(recorded, newClaims())).rejects.toThrow(
      `Port ${ours[1]!.clientPort} on ${HOST} is in use by`,
    );
  });

  test("reports a taken client port, its owner, and the option that chooses other ports", async () => {
    const port = await takePort();
    const choice = { ids: [1], recorded: [], bases: { ...ANY, client: port } };
    await expect(choosePorts(choice, newClaims())).rejects.toThrow(
      new RegExp(
        `^Port ${port} on 127\\.0\\.0\\.1 is in use( by .+ \\(process ${process.pid}\\))?: ` +
          "stop that program, or choose other ports with --client-port-base$",
        "u",
      ),
    );
  });

  test("replaces taken ports other than client ports", async () => {
    const recorded = await recordPorts();
    const [one, two, three] = recorded as [MemberPorts, MemberPorts, MemberPorts];
    const taken = [one.quorumPort, two.electionPort, three.adminPort, three.metricsPort];
    for (const port of taken) await takePort(port);
    const choice = { ids: [1, 2, 3], recorded, bases: USUAL };
    const chosen = await choosePorts(choice, newClaims());
    expect(chosen).toMatchObject([
      { ...one, quorumPort: expect.any(Number) },
      { ...two, electionPort: expect.any(Number) },
      { ...three, adminPort: expect.any(Number), metricsPort: expect.any(Number) },
    ]);
    expect(numbersOf(chosen).filter((port) => taken.includes(port))).toEqual([]);
  });

  test("moves members to newly requested client ports", async () => {
    const recorded = await recordPorts();
    const client = recorded[0]!.clientPort + 1;
    const choice = { ids: [1, 2], recorded, bases: { ...USUAL, client } };
    const chosen = await choosePorts(choice, newClaims());
    expect(chosen.map(({ clientPort }) => clientPort)).toEqual([client, client + 1]);
    expect(chosen[0]).toEqual({ ...recorded[0]!, clientPort: client });
  });

  test("moves members to requested admin ports, unless one of them is taken", async () => {
    const recorded = await recordPorts();
    const admin = recorded[1]!.clientPort;
    const choice = { ids: [1, 2], recorded: [], bases: { ...ANY, admin } };
    const claims = newClaims();
    // The former client ports are free and in a row, so the two kinds swap their places.
    const known = recorded.map((ports) => ({ ...ports, clientPort: ports.adminPort }));
    const chosen = await choosePorts({ ...choice, recorded: known }, claims);
    expect(chosen.map(({ adminPort }) => adminPort)).toEqual([admin, admin + 1]);
    await expect(choosePorts(choice, newClaims())).rejects.toThrow("with --admin-port-base");
  });

  test("gives new members client ports above all recorded ones", async () => {
    const recorded = await recordPorts();
    const added = await choosePorts({ ids: [4, 101], recorded, bases: USUAL }, newClaims());
    expect(added.map(({ id }) => id)).toEqual([4, 101]);
    const highest = Math.max(...recorded.map(({ clientPort }) => clientPort));
    expect(added.every(({ clientPort }) => clientPort > highest)).toBe(true);
    expect(new Set(numbersOf([...recorded, ...added])).size).toBe(25);
  });

  test("refuses a port base without room for all members", async () => {
    const choice = { ids: [1, 2, 3], recorded: [], bases: { ...ANY, client: 65534 } };
    await expect(choosePorts(choice, newClaims())).rejects.toThrow(
      "--client-port-base: expected room for 3 ports up to 65535, found 65534",
    );
  });
});

describe("renewPorts()", () => {
  test("replaces only the port that another program has taken", async () => {
    const claims = newClaims();
    const [ports] = await choosePorts({ ids: [1], recorded: [], bases: ANY }, claims);
    await takePort(ports!.adminPort);
    const choice = { ids: [1], recorded: [ports!], bases: USUAL };
    const renewed = await renewPorts(ports!, choice, claims);
    expect(renewed).toEqual({ ...ports!, adminPort: expect.any(Number) });
    expect(renewed.adminPort).not.toBe(ports!.adminPort);
  });
});

describe("outgoingPorts()", () => {
  test.each([
    ["32768\t60999\n", { from: 32_768, to: 61_000 }],
    [null, { from: 49_152, to: 65_536 }],
    // If connections may use all ports, there is nothing to avoid.
    ["1024 65535", { from: 0, to: 0 }],
  ])("reads %j", (text, range) => {
    expect(ephemeralPorts(text)).toEqual(range);
    expect(anyPort(range)).toBeGreaterThanOrEqual(10_000);
    expect(anyPort(range)).toBeLessThan(range.from === 0 ? 49_152 : range.from);
  });
});
