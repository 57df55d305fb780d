/** A rolling upgrade from the last release, 0.5.0. */
import { test } from "vitest";
import { SIXTH } from "../promises/support/recordings.ts";
import { upgradeRemovedServer } from "./support/removed-server.ts";
import { rollFromAndBack } from "./support/rolling-upgrade.ts";

test(`a rolling upgrade from ${SIXTH}, and back, loses no write and no session`, async () => {
  await rollFromAndBack(SIXTH);
}, 900_000);

test(`a removed server of ${SIXTH} survives the upgrade, although its file lists no current member`, async () => {
  await upgradeRemovedServer(SIXTH);
});
