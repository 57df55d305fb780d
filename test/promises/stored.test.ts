/** What a release stored opens whole: today's code finds in it what the release itself found. */
import { describe, expect, test } from "vitest";
import { STORES, openCopy } from "./stores/index.ts";
import { contentFile, readFacts, releasesWith, storeFolder } from "./support/recordings.ts";
import { today } from "./support/today.ts";

describe.for(STORES)("$name", (store) => {
  const releases = releasesWith((release) => contentFile(release, store.name));

  test("is recorded from the first release that promised it", () => {
    expect(releases).toContain(store.since);
  });

  test.for(releases)("of %s opens whole", async (release) => {
    const found = await openCopy(store, today, storeFolder(release, store.name));
    expect(found).toEqual(readFacts(contentFile(release, store.name)));
  });
});
