/** Rolling upgrades from the earlier releases: the second build of 0.1.0, and 0.2.0 to 0.4.0. */
import { test } from "vitest";
import { FIFTH, FOURTH, SECOND, THIRD } from "../promises/support/recordings.ts";
import { upgradeRemovedServer } from "./support/removed-server.ts";
import { rollFromAndBack } from "./support/rolling-upgrade.ts";

test.each([SECOND, THIRD, FOURTH, FIFTH])(
  "a rolling upgrade from %s, and back, loses no write and no session",
  async (release) => {
    await rollFromAndBack(release);
  },
  900_000,
);

// A disk of 0.3.0 does not name its owner, and one of 0.4.0 does. Neither has the member lines.
test.for([FOURTH, FIFTH])(
  "a removed server of %s survives the upgrade, although its file lists no current member",
  async (release) => {
    await upgradeRemovedServer(release);
  },
);
