/** A subtree that changes between any two reads of a command in this process. */
import { onTestFinished, vi } from "vitest";
import { EnsembleClient } from "../../../src/client/index.ts";

export const ACCOUNTS_SUM = 1000;
export const READS = ["getData", "getAcl", "getChildren"] as const;

/** Awaits `write` before each read of a znode's data, ACL or children, until the test ends. */
export function beforeEachRead(write: (reader: EnsembleClient) => Promise<unknown>): void {
  const { prototype } = EnsembleClient;
  for (const name of READS) {
    const read = Reflect.get(prototype, name) as (...args: unknown[]) => Promise<never>;
    const spy = vi.spyOn(prototype, name).mockImplementation(async function (
      this: EnsembleClient,
      ...args: unknown[]
    ) {
      await write(this);
      return read.apply(this, args);
    });
    onTestFinished(() => spy.mockRestore());
  }
}

/** Creates a container and, a level below it, a TTL znode. Their values keep their sum. */
export async function createBusyAccounts(writer: EnsembleClient, root: string): Promise<void> {
  const [from, to] = [`${root}/box`, `${root}/box/short`];
  await writer.create(root);
  await writer.create(from, `${ACCOUNTS_SUM}`, { mode: "container" });
  await writer.create(to, "0", { mode: "persistentWithTtl", ttlMs: 3_600_000 });
  let moved = 0;
  beforeEachRead(async (reader) => {
    if (reader === writer) return;
    moved += 1;
    await writer
      .transaction()
      .setData(from, `${ACCOUNTS_SUM - moved}`)
      .setData(to, `${moved}`)
      .commit();
  });
}

export async function sumOfAccounts(client: EnsembleClient, root: string): Promise<number> {
  const [from, to] = [
    await client.getText(`${root}/box`),
    await client.getText(`${root}/box/short`),
  ];
  return Number(from.text) + Number(to.text);
}
