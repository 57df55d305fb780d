import { describe, expect, test } from "vitest";
import { nullLogger } from "../../../src/base/index.ts";
import { parseServerConfig } from "../../../src/config/index.ts";
import { findMembers } from "../../../src/server/reconfig/find-members.ts";
import type { Storage } from "../../../src/storage/index.ts";
import { parseQuorumConfig } from "../../../src/wire/index.ts";

const SAVED = "server.4=192.0.2.1:1:2:participant\nversion=5";
const SAME_VOTERS = "server.2=a:1:2:participant\nserver.3=b:1:2:participant\nversion=5";

type Volume = { owner?: string; memberLines?: string | undefined } | null;

/** Starts server `sid` with a file that shares no address with the saved membership. */
function start(settings: string, sid: bigint, host: string, volume: Volume) {
  // Server 5 is a new observer in a copy that has kept its voters' ids.
  const [saved, role] = sid === 5n ? [SAME_VOTERS, ":observer"] : [SAVED, ""];
  const text = `dataDir=/data\nclientPort=3\ninitLimit=5\nsyncLimit=2\n${settings}
server.${sid}=${host}:1:2${role}\nserver.2=two:1:2\nserver.3=three:1:2`;
  const storage = { readActiveConfig: async () => saved, readVolume: async () => volume };
  const config = parseServerConfig(text, "zoo.cfg", () => String(sid));
  return findMembers(storage as unknown as Storage, { config, sid, logger: nullLogger });
}

describe.each(["reconfigEnabled=true", "reconfigEnabled=false"])("with %s", (settings) => {
  test.each([
    ["its own disk", "One", { owner: "1=one:2" }],
    ["a wildcard address", "0.0.0.0", { owner: "1=0.0.0.0:2" }],
    ["a disk of 0.3.0", "one", {}],
    ["a file that it once adopted", "one", { memberLines: "server.1=one:1:2\nversion=4" }],
  ])("a removed server with %s uses the saved members", async (_, host, volume) => {
    const { config, memberRecord } = await start(settings, 1n, host, volume);
    expect([...config.servers.keys()]).toEqual([4n]);
    const again = await start(settings, 1n, host, memberRecord!);
    expect([...again.config.servers.keys()]).toEqual([4n]);
  });

  test.each([
    ["another id", 1n, "0.0.0.0", { owner: "4=0.0.0.0:2" }],
    ["another address", 1n, "staging", { owner: "1=one:2" }],
    [
      "only a retired peer in common",
      1n,
      "staging",
      { memberLines: "server.1=one:1:2\nserver.2=two:1:2" },
    ],
    ["no volume record", 1n, "staging", null],
    ["a member's id and wildcard address", 4n, "0.0.0.0", { owner: "4=0.0.0.0:2" }],
    ["a member's id, on a disk of 0.3.0", 4n, "staging", {}],
  ])("a copy with %s is refused", async (_, sid, host, volume) => {
    await expect(start(settings, sid, host, volume)).rejects.toThrow("copied or moved");
  });

  test.each([
    { owner: "2=a:2" },
    { owner: "copy" },
    { memberLines: SAME_VOTERS.replace("=5", "=0") },
    null,
  ])("a copy's new observer restarts, from %j", async (disk) => {
    let volume: Volume = disk;
    for (let count = 0; count < 3; count++) {
      const { config, memberRecord } = await start(settings, 5n, "staging", volume);
      expect(config.servers.get(2n)?.addresses[0]?.host).toBe("two");
      volume = memberRecord!;
    }
  });
});

describe("a copy", () => {
  const BOTH = "server.2=two:1:2\nserver.3=three:1:2";
  const RECOVERED = `${BOTH}:observer`;

  /** Starts a server with each file in turn, and checks that it uses the file. */
  async function startWith(sid: bigint, ...files: string[]) {
    const { config: base } = await start("", 5n, "staging", null);
    let memberLines: string | undefined;
    const disk = {
      readActiveConfig: () => Promise.resolve(SAME_VOTERS),
      readVolume: () => Promise.resolve({ memberLines }),
    };
    for (const { servers, version } of files.map((file) => parseQuorumConfig(file))) {
      const config = { ...base, servers, configVersion: version };
      const found = await findMembers(disk as unknown as Storage, {
        config,
        sid,
        logger: nullLogger,
      });
      expect(found.config.servers).toEqual(servers);
      ({ memberLines } = found.memberRecord!);
    }
  }

  test("never returns to its source, also through a recovery", async () => {
    await startWith(2n, BOTH, `${RECOVERED}\nversion=3e800000000`, RECOVERED, BOTH);
    await startWith(3n, BOTH, RECOVERED, RECOVERED, BOTH);
  });

  test.each([RECOVERED, "server.2=two:1:2", `${BOTH}\nserver.4=a4:1:2\nserver.5=a5:1:2`])(
    "forms no other quorum through an edited file: %j",
    async (edited) => {
      await expect(startWith(2n, BOTH, edited)).rejects.toThrow("the voters of the membership");
    },
  );
});

describe("the doubt about a file that shares no address", () => {
  const BOTH = "server.2=two:1:2\nserver.3=three:1:2";

  /** Starts server 2 with each file in turn. Returns whether the last one is unproven. */
  async function isUnprovenAfter(...starts: [file: string, stored?: string][]) {
    const { config: base } = await start("", 5n, "staging", null);
    let found: Awaited<ReturnType<typeof findMembers>> | undefined;
    for (const [file, stored = SAME_VOTERS] of starts) {
      const { servers, version } = parseQuorumConfig(file);
      const disk = { readActiveConfig: async () => stored, readVolume: async () => record };
      const record = { ...found?.memberRecord };
      const config = { ...base, servers, configVersion: version };
      found = await findMembers(disk as never, { config, sid: 2n, logger: nullLogger });
    }
    expect(found?.unprovenText ?? "").not.toContain("version=5");
    return found?.unprovenText !== undefined;
  }

  test("is stored, so it outlasts a copy of the stored version into the file", async () => {
    expect(await isUnprovenAfter([BOTH], [`${BOTH}\nversion=5`], [`${BOTH}\nversion=5`])).toBe(
      true,
    );
  });

  test("does not arise for a file that had the stored version from the start", async () => {
    expect(await isUnprovenAfter([`${BOTH}\nversion=5`], [`${BOTH}\nversion=5`])).toBe(false);
  });

  test("ends with the next reconfiguration, a recovery, or the true members", async () => {
    expect(await isUnprovenAfter([BOTH], [BOTH, `${BOTH}\nversion=6`])).toBe(false);
    expect(await isUnprovenAfter([BOTH], [`${BOTH}\nversion=3e800000000`])).toBe(false);
    expect(await isUnprovenAfter([BOTH], [SAME_VOTERS])).toBe(false);
  });
});
