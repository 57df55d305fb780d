/** Servers that use only IPv6 among themselves, with clients and programs of either IP family. */
import { networkInterfaces } from "node:os";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { findFreePorts } from "../support/processes/ports.ts";
import { connect } from "../support/strict-client.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";

const hasIpv6 = Object.values(networkInterfaces()).some((each) =>
  each?.some(({ address }) => address === "::1"),
);
const HOSTS = ["127.0.0.1", "[::1]"];

describe.skipIf(!hasIpv6)("Servers with IPv6 addresses (needs ::1)", () => {
  let ensemble: TestEnsemble;
  let adminPort: number;

  beforeAll(async () => {
    const ports = await findFreePorts(7);
    adminPort = ports.pop() ?? 0;
    const lines = [1, 2, 3].map((id): [string, string] => [
      `server.${id}`,
      `[::1]:${ports.pop()}:${ports.pop()}`,
    ]);
    ensemble = await TestEnsemble.start(3, {
      ...Object.fromEntries(lines),
      clientPortAddress: "0.0.0.0",
      "admin.enableServer": true,
      // One of the three servers gets the port, and the others run without an admin server.
      "admin.serverPort": adminPort,
      "admin.serverAddress": "0.0.0.0",
      "4lw.commands.whitelist": "*",
    });
  });

  afterAll(() => ensemble.dispose());

  test("form an ensemble, and accept IPv4 and IPv6 clients on a wildcard address", async () => {
    await ensemble.whenLed();
    for (const [index, host] of HOSTS.entries()) {
      for (const id of [1, 2, 3]) {
        const client = await connect(`${host}:${ensemble.clientPort(id)}`);
        await client.create(`/by-${index}-${id}`);
        // A socket for both families reports an IPv4 client as ::ffff:127.0.0.1.
        const user = host === "127.0.0.1" ? host : "0:0:0:0:0:0:0:1";
        expect(await client.whoAmI()).toContainEqual({ scheme: "ip", user });
        await client.close();
      }
    }
  });

  test("answer on the admin port over IPv4 and IPv6", async () => {
    for (const host of HOSTS) {
      const answer = await fetch(`http://${host}:${adminPort}/commands/ruok`);
      expect(answer.status).toBe(200);
    }
  });
});
