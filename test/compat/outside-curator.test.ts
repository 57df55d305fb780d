/** Curator with its default settings, on a network that cannot resolve the members' names. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { BehindNat, JOINER } from "../support/ensemble/behind-nat.ts";
import { reconfigure } from "../support/ensemble/reconfiguration.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { describeWithPeers } from "./support/real-peers.ts";
import { recipePrograms, startRecipePeer } from "./support/recipe-peer.ts";

const sessionTimeoutMs = 20_000;
/** Two rolling restarts, because Curator's first reconnection may still use its original list. */
const ROLLS = [1, 2, 3, 1, 2, 3];

/** Starts Curator with a lock. It resolves nothing but the advertised names. */
async function startHolder(portOf: (site: BehindNat, id: number) => number) {
  const site = await BehindNat.start("{name}.example.test", { maxSessionTimeout: 60_000 });
  onTestFinished(() => site.servers.dispose());
  const hosts = join(temporaryFolder(), "hosts");
  await writeFile(hosts, site.servers.ids.map((id) => `127.0.0.1 zk${id}.example.test\n`).join(""));
  const env = { JAVA_TOOL_OPTIONS: `-Djdk.net.hosts.file=${hosts}` };
  const servers = [1, 2, 3].map((id) => `zk${id}.example.test:${portOf(site, id)}`).join();
  const curator = await startRecipePeer("curator", servers, { sessionTimeoutMs, env });
  onTestFinished(() => curator.kill());
  const lock = await curator.ask("/lock", "acquire", "lock");
  return { site, curator, lock, known: () => curator.ask("/", "servers") };
}

await describeWithPeers("Curator behind NAT", [recipePrograms.curator], () => {
  test("keeps its session through a rolling restart and reconfigurations", async () => {
    const { site, curator, lock, known } = await startHolder((nat, id) => nat.externalPort(id));
    const listOf = (...ids: number[]): string => ids.map((id) => site.address(id)).join();
    await site.restart(ROLLS);
    await curator.ask("/restarted", "acquire", "lock");
    await site.join();
    await curator.ask("/joined", "acquire", "lock");
    await site.advertiseJoiner();
    await expect.poll(known).toBe(listOf(1, 2, 3, JOINER));
    // Only the member that it has discovered is left.
    await reconfigure(site.servers, [JOINER], { remove: [1, 2, 3] });
    await expect.poll(known).toBe(listOf(JOINER));
    await site.servers.stop([1, 2, 3]);
    const last = await curator.ask("/moved", "acquire", "lock");
    const witness = await site.servers.client(JOINER);
    const { ephemeralOwner } = (await witness.getText(last)).stat;
    expect(await witness.exists(lock)).toMatchObject({ ephemeralOwner });
    expect(await curator.ask("/", "states")).toMatch(/^(?!.*LOST).*RECONNECTED/u);
  });

  test("loses its session in a rolling restart if it uses the ordinary client port", async () => {
    const { site, curator, lock, known } = await startHolder((nat, id) =>
      nat.servers.clientPort(id),
    );
    await expect.poll(known).toContain("zk1.invalid");
    await site.restart(ROLLS);
    const witness = await site.servers.client([1, 2, 3]);
    await expect.poll(() => witness.exists(lock)).toBeNull();
    await expect.poll(() => curator.ask("/", "states")).toContain("LOST");
  });
});
