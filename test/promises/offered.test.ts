/** What the previous release offered stays: today's code shows each fact that was recorded. */
import { beforeAll, expect, test } from "vitest";
import { OFFERS, openSite } from "./offers/index.ts";
import type { Site } from "./offers/site.ts";
import { findBreaks } from "./support/facts.ts";
import { offerFile, readFacts } from "./support/recordings.ts";
import { today } from "./support/today.ts";
import { WITHDRAWN } from "./withdrawn.ts";

let site: Site;

beforeAll(async () => {
  site = await openSite(today);
  return () => site[Symbol.asyncDispose]();
});

test.for(OFFERS)("$name of the previous release are still offered", async (offer) => {
  const breaks = findBreaks(
    readFacts(offerFile(offer.name)),
    await offer.observe(site),
    offer.keeps,
  );
  const withdrawn = WITHDRAWN[offer.name] ?? [];
  expect(breaks.filter((line) => !withdrawn.some((pattern) => pattern.test(line)))).toEqual([]);
  const unused = withdrawn.filter((pattern) => !breaks.some((line) => pattern.test(line)));
  expect(unused, "patterns of withdrawn.ts that match nothing").toEqual([]);
});
