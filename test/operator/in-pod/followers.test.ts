/** Tests of a running member's reaction to its mounted files, when I/O fails or it is stopped. */
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { nullLogger } from "../../../src/base/index.ts";
import {
  formatRecoveryOrder,
  formatStagingOrder,
} from "../../../src/operator/desired/member-orders.ts";
import {
  RestoreFollower,
  followMembers,
  followSettings,
} from "../../../src/operator/in-pod/index.ts";
import { Folder } from "../../../src/storage/index.ts";
import { DEADLINE_MS } from "../../support/deadline.ts";

const WAIT = { timeout: DEADLINE_MS };
const STAGING = formatStagingOrder({ ensembleUid: "new", source: "unused", checksum: "sum" });

let root: string;

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), "ensemble-followers-"));
});

afterEach(async () => {
  vi.useRealTimers();
  vi.restoreAllMocks();
  await rm(root, { recursive: true });
});

/** Follows the orders for a server with the identity "old", whose data is staged already. */
async function follow(mountedUid: string) {
  await mkdir(join(root, "restored-new"));
  await writeFile(join(root, "zoo.cfg"), `dataDir=${root}\nensemble.id=${mountedUid}\n`);
  await writeFile(join(root, "staging"), STAGING);
  await writeFile(join(root, "recovery"), formatRecoveryOrder({ lostUid: "old", survivor: null }));
  const checkRestart = vi.fn(() => Promise.resolve());
  const options = { configFolder: root, ensembleUid: "old", isObserver: false, logger: nullLogger };
  const follower = new RestoreFollower({ ...options, checkRestart });
  const running = follower.start({ dataBytesMax: () => Infinity, stop: () => Promise.resolve() });
  onTestFinished(() => running.close());
  return { follower, running, checkRestart };
}

test("a member expects the listed servers, and imported ones while their file exists", async () => {
  const linesOf = (...ids: number[]) =>
    ids.map((id) => `server.${id}=zk${id}:2888:3888\n`).join("");
  await writeFile(join(root, "members"), linesOf(2, 4));
  await writeFile(join(root, "imported"), linesOf(1, 2));
  let expected: number[] = [];
  const watch = followMembers(root, {
    expect: (lines) => void (expected = lines.map(({ sid }) => Number(sid)).sort()),
  });
  onTestFinished(() => watch.close());
  await expect.poll(() => expected, WAIT).toEqual([1, 2, 4]);
  await writeFile(join(root, "members"), linesOf(4, 5, 6));
  await expect.poll(() => expected, WAIT).toEqual([1, 2, 4, 5, 6]);
  await rm(join(root, "imported"));
  await expect.poll(() => expected, WAIT).toEqual([4, 5, 6]);
});

test("a member switches to restored data after transient read errors", async () => {
  const read = vi.spyOn(Folder.prototype, "readText");
  for (let file = 0; file < 3; file += 1) read.mockRejectedValueOnce(new Error("EMFILE"));
  const { follower } = await follow("new");
  await expect(follower.whenSwitched).resolves.toBeUndefined();
});

test("a member stages restored data after a failed cleanup", async () => {
  vi.spyOn(Folder.prototype, "names").mockRejectedValueOnce(new Error("EMFILE"));
  const { follower } = await follow("old");
  await expect.poll(() => follower.state?.is_whole, WAIT).toBe(true);
});

test("a member that stops while it reads an order stages nothing", async () => {
  const order = Promise.withResolvers<string>();
  const read = vi.spyOn(Folder.prototype, "readText").mockReturnValueOnce(order.promise);
  const { running, checkRestart } = await follow("old");
  await vi.waitFor(() => expect(read).toHaveBeenCalled(), WAIT);
  running.close();
  order.resolve(STAGING);
  await sleep(300);
  expect(checkRestart).not.toHaveBeenCalled();
});

test("settings that cannot be read are reloaded until that succeeds", () => {
  vi.useFakeTimers();
  const reload = vi.fn().mockImplementationOnce(() => {
    throw new Error("EMFILE");
  });
  const following = followSettings({ file: root, text: "" }, { reload });
  vi.advanceTimersByTime(120_000);
  following.close();
  expect(reload).toHaveBeenCalledTimes(2);
});
