/** Apache ZooKeeper continues with what `ensemble decrypt` makes of encrypted files. */
import { renameSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { registerDecrypt } from "../../src/cli/index.ts";
import { listNeededKeys } from "../../src/storage/index.ts";
import { linesOf } from "../cli/support/run-commands.ts";
import { idOf, writeKeys } from "../support/disk-keys.ts";
import { connect } from "../support/strict-client.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { describeWithPeers } from "./support/real-peers.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import { dumpFacts, superUser } from "../support/checks/tree-dump.ts";

await describeWithPeers("Decrypted files", [() => installApacheZooKeeper("3.9")], () => {
  test("of a killed server give ZooKeeper the same tree", async () => {
    const keyFile = writeKeys(join(temporaryFolder(), "keys"), 1);
    const config = { ...superUser.config, snapCount: 60, "ensemble.encryption.keyFile": keyFile };
    const group = await layOutSteady(1, config);
    onTestFinished(() => group.dispose());
    const address = group.connectString(1);
    await group.start("ensemble");
    const client = await connect(address);
    await client.create("/big", Buffer.alloc(300_000, "big "));
    for (let index = 0; index < 100; index++) await client.create(`/node-${index}`, "été");
    await client.close();
    const expected = await dumpFacts(address);
    await group.kill();
    const { dataFolder } = group.member(1);
    const needed = await listNeededKeys([dataFolder]);
    expect(new Set(needed.map(({ keyId }) => keyId))).toEqual(new Set([idOf(1)]));
    renameSync(dataFolder, `${dataFolder}-encrypted`);
    const words = ["decrypt", `${dataFolder}-encrypted`, dataFolder, "--key-file", keyFile];
    await linesOf([registerDecrypt], words);
    await group.start("apache");
    expect(await dumpFacts(address)).toEqual(expected);
  });
});
