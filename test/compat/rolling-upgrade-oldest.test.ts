/** A rolling upgrade from the second build of 0.1.0. */
import { test } from "vitest";
import { SECOND } from "../promises/support/recordings.ts";
import { rollFromAndBack } from "./support/rolling-upgrade.ts";

test(`a rolling upgrade from ${SECOND}, and back, loses no write and no session`, async () => {
  await rollFromAndBack(SECOND);
}, 900_000);
