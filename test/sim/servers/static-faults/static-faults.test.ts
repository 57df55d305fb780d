/** A sample of the static faults. `npm run sim:static-faults` runs all cells. */
import { expect, test } from "vitest";
import { SLOW } from "../../../support/scale.ts";
import { cellNamed } from "./cells.ts";
import { compare } from "./compare.ts";

test("a healthy majority elects a leader beside an unreachable winner", SLOW, async () => {
  const names = [
    "quorum/inbound/refused/highest-id/3",
    "quorum/inbound/unresolvable/longest-log/3",
    "election/inbound/refused/longest-log/5",
    "quorum/both/dropped/two-highest-ids/5",
    "by-peer/86/refused/longest-log/5",
  ];
  const results = await compare(names.map(cellNamed), 1);
  expect(results.flatMap(({ problems }) => problems)).toEqual([]);
});
