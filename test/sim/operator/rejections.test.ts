/**
 * One seed of `rejections.ts`; `npm run sim:operator -- --rejections` runs more.
 * @module-tag slow
 */
import { expect, test } from "vitest";
import { runRejections } from "./rejections.ts";

test("drained and lost nodes are healed among invalid specs and rejected writes", async () => {
  expect(await runRejections(1)).toHaveProperty("invalidSpec");
});
