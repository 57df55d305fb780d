/** An archive of three histories. The later two record in `continues.json` what they continue. */
import { join } from "node:path";
import type * as Succession from "../../../src/backup/archive/succession.ts";
import type * as Backup from "../../../src/backup/index.ts";
import { SIXTH } from "../support/recordings.ts";
import { startServer } from "../support/running.ts";
import { scratchFolder } from "../support/scratch-folder.ts";
import { load, outputOf } from "../support/version.ts";
import type { Store } from "./store.ts";

const SUCCESSION = "src/backup/archive/succession.ts";

const HISTORIES = [
  ["--name", "first"],
  ["--name", "second", "--continues", "second=first", "--restored-to", "first=0x100000000"],
  ["--name", "third", "--continues", "third=second,*"],
];

export const continuedArchive: Store = {
  name: "continued-archive",
  since: SIXTH,
  async write(version, folder) {
    const place = join(folder, "archive");
    for (const flags of HISTORIES) {
      using source = scratchFolder();
      await using server = await startServer(version, source.path, { isMember: true });
      await outputOf(version, "backup", "create", place, "-s", server.address, ...flags);
    }
    return ["archive"];
  },
  // A record that cannot be parsed counts as missing, so a successful restore proves nothing.
  async open(version, folder) {
    const backup = await load<typeof Backup>(version, "src/backup/index.ts");
    const store = await backup.openStore(join(folder, "archive"));
    const { histories, warnings } = await backup.summariseHistories(store);
    const records = histories.map((one) => [`${one.name} continues`, one.succession] as const);
    const { readSuccession } = await load<typeof Succession>(version, SUCCESSION);
    const ends = Object.entries((await readSuccession(store, "third"))?.ends ?? {});
    const endFacts = ends.map(([name, zxid]) => [`${name} ends`, zxid] as const);
    return { ...Object.fromEntries(records), ...Object.fromEntries(endFacts), warnings };
  },
};
