/**
 * Tests of when a server writes its configuration into its own tree, and of an unknown transaction
 * in its log.
 */
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { nullLogger } from "../../../src/base/index.ts";
import {
  loadStateOrQuarantine,
  renewConfigNode,
  writeConfigNode,
} from "../../../src/server/replica/load-state.ts";
import { DataTree, CONFIG_PATH } from "../../../src/tree/index.ts";
import { runOf, formatQuorumConfig, parseQuorumConfig } from "../../../src/wire/index.ts";
import type { QuorumConfig } from "../../../src/wire/index.ts";
import { freshStorage, openStorage, payloadOf } from "../../storage/support/storage-world.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

const older = configOf(0x100000005n);
const newer = configOf(0x100000009n);

function configOf(version: bigint): QuorumConfig {
  return parseQuorumConfig(`server.1=h:1:2:participant\nversion=${version.toString(16)}`);
}

/** Returns the tree after a reconfiguration. */
function treeWith(config: QuorumConfig): DataTree {
  const tree = new DataTree();
  const text = Buffer.from(formatQuorumConfig(config));
  tree.setConfig(text, { zxid: config.version, timeMs: 77 });
  return tree;
}

function shownBy(tree: DataTree) {
  const { data, mzxid, mtimeMs } = tree.getNode(CONFIG_PATH)!;
  return { text: data?.toString(), mzxid, mtimeMs };
}

describe("writeConfigNode()", () => {
  test("keeps a configuration in the tree that is not older than the active one", () => {
    const tree = treeWith(newer);
    const before = shownBy(tree);
    for (const active of [older, newer]) writeConfigNode(tree, active);
    expect(shownBy(tree)).toEqual(before);
    expect(before.mtimeMs).toBe(77);
  });

  test("writes an active configuration that is newer than the tree's, without a time", () => {
    const tree = treeWith(older);
    expect(writeConfigNode(tree, newer)).toBe(formatQuorumConfig(older));
    const text = formatQuorumConfig(newer);
    expect(shownBy(tree)).toEqual({ text, mzxid: newer.version, mtimeMs: 0 });
  });

  test("replaces the tree's configuration when the active one has no version", () => {
    const tree = treeWith(newer);
    const stated = configOf(0n);
    writeConfigNode(tree, stated);
    expect(shownBy(tree).text).toBe(formatQuorumConfig(stated));
  });
});

test("renewConfigNode() replaces only an older configuration", () => {
  const [behind, ahead] = [treeWith(older), treeWith(newer)];
  renewConfigNode(behind, newer);
  renewConfigNode(ahead, older);
  const text = formatQuorumConfig(newer);
  expect([shownBy(behind).text, shownBy(ahead).text]).toEqual([text, text]);
});

test("a start fails on an unknown transaction type, but does not quarantine the intact log", async () => {
  const folder = temporaryFolder();
  const before = await freshStorage(folder);
  const payload = payloadOf(1n);
  payload.writeInt32BE(77, 28);
  before.append(runOf(payload));
  await before.sync();
  await before.close();
  const storage = await openStorage(folder);
  const activeConfig = (): null => null;
  const options = { recentCount: 0, activeConfig, mayBeginEmpty: true, logger: nullLogger };
  const loading = loadStateOrQuarantine(storage, { ...options, othersHaveIt: true });
  await expect(loading).rejects.toMatchObject({
    code: "unknown-txn",
    file: join(folder, "version-2", "log.1"),
    message: expect.stringMatching(/transaction 0x1 in .*unknown type 77/u) as string,
  });
  expect(storage.isQuarantined).toBe(false);
});
