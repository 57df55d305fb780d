/** Reads a preallocated log while a server appends to it, as `inspect verify` does. */
import { writeFileSync } from "node:fs";
import path from "node:path";
import { expect, test } from "vitest";
import { noKeys, nodeFiles } from "../../src/storage/index.ts";
import { scanLogFile } from "../../src/storage/log/log-file-reader.ts";
import { beginLogCopy } from "../../src/storage/log/log-inspection.ts";
import { ArchivedHistory } from "../backup/support/archived-history.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";

function createLog() {
  const [history, { header, encode }] = [new ArchivedHistory(), beginLogCopy(noKeys)];
  const records = Array.from({ length: 90 }, (_, at) => encode(history.create(`/n${at}`, 1)));
  const bytes = Buffer.concat([header, ...records], 65_536);
  return { file: path.join(temporaryFolder(), "log"), bytes, second: bytes.indexOf(records[1]!) };
}

test("records that replace the padding during a scan are not corruption", async () => {
  const { file, bytes, second } = createLog();
  writeFileSync(file, Buffer.from(bytes).fill(0, second));
  const append = (): boolean => {
    writeFileSync(file, bytes, { flag: "r+" });
    return true;
  };
  const scan = await scanLogFile(nodeFiles, file, append, noKeys);
  expect(scan).toMatchObject({ recordCount: 90, torn: null });
});

test("a copy that overtook the server has a hole, which is a torn tail", async () => {
  const { file, bytes, second } = createLog();
  writeFileSync(file, bytes.fill(0, second, 4096));
  const scan = await scanLogFile(nodeFiles, file, () => true, noKeys);
  expect(scan).toMatchObject({ recordCount: 1, torn: "zeros followed by data" });
});
