/** A rolling upgrade from the previous release. */
import { test } from "vitest";
import { PREVIOUS } from "../promises/support/recordings.ts";
import { upgradeRemovedServer } from "./support/removed-server.ts";
import { rollBackUnprepared, rollFromAndBack } from "./support/rolling-upgrade.ts";

test(`a rolling upgrade from ${PREVIOUS}, and back, loses no write and no session`, async () => {
  await rollFromAndBack(PREVIOUS);
}, 900_000);

test(`a rollback to ${PREVIOUS} keeps sessions with keyed passwords`, async () => {
  await rollBackUnprepared(PREVIOUS);
});

test(`a removed server of ${PREVIOUS} survives the upgrade, although its file lists no current member`, async () => {
  await upgradeRemovedServer(PREVIOUS);
});
