/** An open session whose password came from a session key. Its client keeps that over an upgrade. */
import { chmodSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { RawClient, type RawSession } from "../../integration/support/raw-client.ts";
import { writeKeys } from "../../support/disk-keys.ts";
import { SIXTH } from "../support/recordings.ts";
import { startServer, type Server } from "../support/running.ts";
import type { Version } from "../support/version.ts";
import type { Store } from "./store.ts";

const FILE = "session.json";
const timeoutMs = 3_600_000;

export const sessionKeys: Store = {
  name: "session-keys",
  since: SIXTH,
  async write(version, folder) {
    writeKeys(join(folder, "keys"), 1);
    await using server = await startWithKeys(version, folder);
    const session = await RawClient.session({ port: server.port, timeoutMs });
    await session.destroy();
    writeFileSync(join(folder, FILE), `${JSON.stringify(describe(session.granted))}\n`);
    return ["server", "keys", FILE];
  },
  async open(version, folder) {
    const kept = JSON.parse(readFileSync(join(folder, FILE), "utf8")) as Credentials;
    const resume = { sessionId: BigInt(kept.id), password: Buffer.from(kept.password, "hex") };
    await using server = await startWithKeys(version, folder);
    const session = await RawClient.session({ port: server.port, timeoutMs, resume });
    await session.destroy();
    return { ...describe(session.granted), timeoutMs: session.granted.timeoutMs };
  },
};

interface Credentials {
  readonly id: string;
  readonly password: string;
}

function describe({ sessionId, password }: RawSession["granted"]): Credentials {
  return { id: String(sessionId), password: password?.toString("hex") ?? "" };
}

function startWithKeys(version: Version, folder: string): Promise<Server> {
  const file = join(folder, "keys");
  chmodSync(file, 0o600);
  return startServer(version, folder, { lines: [`ensemble.session.keyFile=${file}`] });
}
