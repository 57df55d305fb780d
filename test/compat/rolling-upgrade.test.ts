/** A rolling upgrade from the last release, 0.2.0. */
import { test } from "vitest";
import { THIRD } from "../promises/support/recordings.ts";
import { rollFromAndBack } from "./support/rolling-upgrade.ts";

test(`a rolling upgrade from ${THIRD}, and back, loses no write and no session`, async () => {
  await rollFromAndBack(THIRD);
}, 900_000);
