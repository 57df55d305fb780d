/** The transfer of restored data from a restore job to the members. */
import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { fetchRestored } from "../../src/backup/restore/fetch-restored.ts";
import { stage } from "../../src/operator/in-pod/staged-data.ts";
import { Folder, nodeFiles } from "../../src/storage/index.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { OFFERED, startOffer } from "./support/offer.ts";

test("an offer needs its token, and serves only its own files", async () => {
  const { source, home } = await startOffer();
  writeFileSync(join(home, "other"), "");
  const statusOf = async (url: string) => (await fetch(url, { method: "HEAD" })).status;
  for (const name of ["", ...OFFERED]) {
    expect(await statusOf(source + name)).toBe(200);
    expect(await statusOf(source.replace("token", "wrong") + name)).toBe(404);
  }
  expect(await statusOf(`${source}other`)).toBe(404);
});

test.for(OFFERED)("a member keeps nothing if %s has a wrong checksum", async (name) => {
  const [{ source, home }, root] = [await startOffer(), temporaryFolder()];
  writeFileSync(join(home, name), "2");
  await expect(fetchRestored(source, new Folder(nodeFiles, join(root, "new")))).rejects.toThrow(
    "wrong checksum",
  );
  expect(readdirSync(root)).toEqual([]);
});

test("a member stages only the offer that the operator has chosen", async () => {
  const [{ source }, dataDir] = [await startOffer(), temporaryFolder()];
  const { checksum } = (await (await fetch(source)).json()) as { checksum: string };
  const run = (wanted: string) =>
    stage({ dataDir, encryption: null } as never, { ensembleUid: "a", source, checksum: wanted });
  await expect(run("other")).rejects.toThrow("the offered data has changed");
  expect(readdirSync((await run(checksum)).path)).toEqual(OFFERED);
});

test("a file name in an offer cannot leave the target directory", async () => {
  const [{ source }, root] = [await startOffer(), temporaryFolder()];
  await fetchRestored(source, new Folder(nodeFiles, join(root, "new")), {
    accept: async ({ files }) => {
      for (const file of files) Object.assign(file, { name: `../token/${file.name}` });
    },
  });
  expect(readdirSync(join(root, "new"))).toEqual(OFFERED);
});
