/** What a connection keeps between its requests. */
import { setImmediate as turn } from "node:timers/promises";
import { expect, test } from "vitest";
import { collectGarbage } from "../../support/collect-garbage.ts";
import { ScriptedServer } from "../requests/scripted-server.ts";

test("an idle connection does not keep the memory of its last request", async () => {
  const client = new ScriptedServer().clientWithSession();
  const ping = (): WeakRef<ArrayBuffer> => {
    const sharedBlock = new ArrayBuffer(1024);
    const chunk = Buffer.from(sharedBlock, 0, 12);
    chunk.write("00000008fffffffe0000000b", "hex");
    client.sendChunk(chunk);
    return new WeakRef(sharedBlock);
  };
  const block = ping();
  const isFreed = async (): Promise<boolean> => {
    await turn();
    collectGarbage();
    return block.deref() === undefined;
  };
  await expect.poll(isFreed).toBe(true);
  expect(client.received).toEqual(["session", "reply -2"]);
});
