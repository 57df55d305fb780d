/** Tests of the watch on a text file. */
import { writeFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { watchText } from "../../../src/operator/local/file-watch.ts";
import { withFailingCalls } from "../../support/failing-calls.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

test("a failed read is retried although the file does not change", async () => {
  const file = `${temporaryFolder()}/ensemble.yaml`;
  writeFileSync(file, "new");
  const texts: (string | null)[] = [];
  const watch = watchText(file, "old", (text) => texts.push(text));
  onTestFinished(() => watch.close());
  const both = () => expect.poll(() => texts.length).toBe(2);
  await withFailingCalls(file, () => texts.length === 0, both);
  expect(texts).toEqual([null, "new"]);
});
