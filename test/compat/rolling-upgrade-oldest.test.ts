/** Rolling upgrades from the earlier releases: the second build of 0.1.0, 0.2.0 and 0.3.0. */
import { test } from "vitest";
import { FOURTH, SECOND, THIRD } from "../promises/support/recordings.ts";
import { rollFromAndBack } from "./support/rolling-upgrade.ts";

test.each([SECOND, THIRD, FOURTH])(
  "a rolling upgrade from %s, and back, loses no write and no session",
  async (release) => {
    await rollFromAndBack(release);
  },
  900_000,
);
