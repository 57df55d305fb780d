/** The folder of `ensemble up`, with three members. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { Facts } from "../support/facts.ts";
import { FIRST } from "../support/recordings.ts";
import { start } from "../support/running.ts";
import type { Version } from "../support/version.ts";
import { changeSample, openSampleClient, readTreeAt, writeSample } from "./sample-tree.ts";
import type { Store } from "./store.ts";

export const UP_MANIFEST = `apiVersion: ensemble.dev/v1
kind: Ensemble
metadata:
  name: kept
spec:
  replicas: 3
  config:
    extendedTypesEnabled: true
    preAllocSize: 1
`;

export const upFolder: Store = {
  name: "up-folder",
  since: FIRST,
  async write(version, folder) {
    writeFileSync(join(folder, "ensemble.yaml"), UP_MANIFEST);
    await using up = await startUp(version, folder);
    const client = await openSampleClient(version, up.addresses.join());
    await writeSample(client);
    await changeSample(client);
    await client.close();
    return ["ensemble.yaml", "up"];
  },
  async open(version, folder) {
    await using up = await startUp(version, folder);
    const [first, ...others] = await Promise.all(
      up.addresses.map((address) => readTreeAt(version, address)),
    );
    const state = JSON.parse(readFileSync(join(folder, "up/ensemble.json"), "utf8")) as Facts;
    return {
      ...first,
      "other members with the same tree": others.filter((tree) => isDeepStrictEqual(tree, first))
        .length,
      identity: state["ensembleUid"],
    };
  },
};

/** Runs the ensemble on any free ports, because those in the folder may be taken. */
export async function startUp(version: Version, folder: string) {
  const flags = ["--data-dir", "up", "--client-port-base", "0", "--peer-port-base", "0"];
  const up = await start(version, folder, ["up", "ensemble.yaml", "--no-console", ...flags]);
  const servers = await up.until(() => /^Connection string: (.*)\n/mu.exec(up.output())?.[1]);
  return { ...up, addresses: servers.split(",") };
}
