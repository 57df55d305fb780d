/** The digest of a tree, computed without any of the tree's own checksums. */
import { crc32 } from "node:zlib";
import type { DataTree } from "../../../src/tree/index.ts";
import { JuteWriter } from "../../../src/wire/index.ts";

export function digestFromScratch(tree: DataTree): bigint {
  const writer = new JuteWriter();
  let sum = 0n;
  for (const { path, data, stat } of tree.nodes()) {
    if (path.startsWith("/zookeeper/")) continue;
    writer.writeRaw(Buffer.from(path));
    if (data !== null) writer.writeRaw(data);
    for (const zxid of [stat.czxid, stat.mzxid, stat.pzxid]) writer.writeLong(zxid);
    for (const timeMs of [stat.ctimeMs, stat.mtimeMs]) writer.writeLongNumber(timeMs);
    for (const version of [stat.version, stat.cversion, stat.aversion]) writer.writeInt(version);
    writer.writeLong(stat.ephemeralOwner);
    sum += BigInt(crc32(writer.takeCopy()));
  }
  return BigInt.asUintN(64, sum);
}
