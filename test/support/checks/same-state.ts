/**
 * Checks that the members of an ensemble hold the same state. It compares the digests of the tree
 * after transactions: members report them while they run (`hash`, `mntr`), and their files contain
 * them. The leader puts the digest that it expects into every transaction, and members compare it
 * with their own. A member that counts no mismatch therefore had the leader's digest at every step.
 */
import { expect } from "vitest";
import { registerInspect } from "../../../src/cli/index.ts";
import { linesOf } from "../../cli/support/run-commands.ts";
import { askFourLetterWord } from "../clients/four-letter-word.ts";
import type { TestEnsemble } from "../ensemble/test-ensemble.ts";

/** Waits until `ids` have applied the same last transaction. Nobody may write to the ensemble. */
export async function untilLevel(group: TestEnsemble, ids: readonly number[]): Promise<void> {
  const lastZxids = async (): Promise<number> => {
    const answers = await Promise.all(ids.map((id) => ask(group, id, "srvr")));
    return new Set(answers.map((answer) => /^Zxid: (\S+)$/mu.exec(answer)?.[1])).size;
  };
  await expect.poll(lastZxids).toBe(1);
}

/**
 * Checks that all of `ids` have the same digest, at the newest transaction for which all report
 * one. No Ensemble server may ever have found a digest other than the leader's. ZooKeeper servers
 * may have, while they replayed writes that were made during a snapshot that they received.
 */
export async function expectSameDigests(
  group: TestEnsemble,
  ids: readonly number[],
): Promise<void> {
  const shown: Map<string, string>[] = [];
  for (const id of ids) {
    if (group.programOf(id) === "ensemble") {
      const count = /^zk_digest_mismatches_count\s+(\S+)$/mu.exec(
        await ask(group, id, "mntr"),
      )?.[1];
      expect(Number(count), `digest mismatches of ${id}`).toBe(0);
    }
    const lines = (await ask(group, id, "hash")).split("\n").filter((line) => line !== "");
    shown.push(new Map(lines.map((line) => line.split(": ", 2) as [string, string])));
  }
  const [first, ...others] = shown;
  const newest = Array.from(first?.keys() ?? []).findLast((zxid) =>
    others.every((digests) => digests.has(zxid)),
  );
  if (newest === undefined) return;
  expect(new Set(shown.map((digests) => digests.get(newest))).size, `digests at ${newest}`).toBe(1);
}

/**
 * Waits until the files of all members hold the same. A server may apply a transaction before it
 * has logged it, if a quorum of others has. Nobody may write to the ensemble.
 */
export async function untilSameDisks(group: TestEnsemble): Promise<void> {
  const distinct = async () => [...new Set(await statesOnDisk(group, group.ids))];
  await expect.poll(distinct).toEqual([expect.any(String)]);
}

/** Kills all members when they have logged everything, and checks what they leave behind. */
export async function killAndCompareDisks(group: TestEnsemble): Promise<void> {
  await untilSameDisks(group);
  await group.kill();
  const [first, ...others] = await statesOnDisk(group, group.ids);
  expect(others).toEqual(others.map(() => first));
}

/**
 * Returns the state in the files of members: "lastZxid, nodes, sessions, digest"
 * each. Fails when a file is damaged, or when a tree does not have the digest that its transactions
 * carry.
 */
async function statesOnDisk(group: TestEnsemble, ids: readonly number[]): Promise<string[]> {
  return Promise.all(
    ids.map(async (id) => {
      const lines = await inspect("verify", group.member(id).dataFolder);
      const facts = lines.filter((line) => /^(?:lastZxid|nodes|sessions|digest):/u.test(line));
      return facts.join(", ");
    }),
  );
}

/** Returns the lines that `ensemble inspect` prints. @throws InspectError for damaged files. */
export async function inspect(...words: string[]): Promise<string[]> {
  return linesOf([registerInspect], ["inspect", ...words]);
}

function ask(group: TestEnsemble, id: number, word: string): Promise<string> {
  return askFourLetterWord("127.0.0.1", group.member(id).ports.client, word);
}
