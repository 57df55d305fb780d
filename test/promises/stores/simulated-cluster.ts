/** Runs a version's operator in the simulated cluster of that version's own tests. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Json, Stored } from "../../kube/support/fake-api-server.ts";
import type * as Worlds from "../../operator/reconcile/support/world.ts";
import { load, type Version } from "../support/version.ts";

export type World = Worlds.World;
export type Objects = Record<string, Stored[]>;

const FILE = "objects.json";
export const CLAIMS = "persistentvolumeclaims";
export const KINDS = [
  ...["ensembles", "statefulsets", "pods", CLAIMS, "configmaps", "secrets", "services"],
  ...["serviceaccounts", "poddisruptionbudgets", "networkpolicies"],
];
export const VOTERS = [1, 2, 3];

/** Returns the name of the file. */
export function writeObjects(folder: string, objects: Objects): string {
  writeFileSync(join(folder, FILE), `${JSON.stringify(objects)}\n`);
  return FILE;
}

export function readObjects(folder: string): Objects {
  return JSON.parse(readFileSync(join(folder, FILE), "utf8")) as Objects;
}

export function ensembleUidOf(objects: Objects): string {
  return (objects["ensembles"]![0]!["status"] as { ensembleUid: string }).ensembleUid;
}

export async function inWorld<T>(version: Version, work: (world: World) => Promise<T>): Promise<T> {
  const { World } = await load<typeof Worlds>(version, "test/operator/reconcile/support/world.ts");
  const world = await World.open();
  try {
    return await work(world);
  } finally {
    await world.close();
  }
}

/** Lets an operator work until the ensemble has this specification. */
export async function reach(world: World, spec: Json): Promise<void> {
  world.apply(spec);
  world.startOperator();
  await world.until(() => {
    const { metadata, status } = world.ensemble();
    const isSeen = (status as Json | undefined)?.["observedGeneration"] === metadata["generation"];
    return isSeen && world.condition("Ready") === "True/AsWanted";
  });
}

/** Puts the objects into the cluster, and gives the simulated members the data of the claims. */
export function install(world: World, objects: Objects, ensembleUid: string): void {
  const { server } = world;
  // New objects must not get the uids of the recorded ones.
  const versions = Object.values(objects)
    .flat()
    .map(({ metadata }) => Number(metadata.resourceVersion));
  while (Number(server.version) < Math.max(...versions)) server.put("fillers", server.version);
  for (const [kind, list] of Object.entries(objects)) {
    for (const object of list) {
      // The simulated cluster starts a member for each pod that is pending.
      server.create(kind, kind === "pods" ? { ...object, status: { phase: "Pending" } } : object);
      const { name, namespace, uid } = object.metadata;
      Object.assign(server.get(kind, name, namespace)!.metadata, { uid });
    }
  }
  const members = world.members();
  const settings = { ensembleUid, founders: VOTERS, digest: "", tls: { stage: "Off" } } as const;
  for (const sid of VOTERS) members.start(sid, settings);
  members.step();
  if (!("pods" in objects)) for (const sid of VOTERS) members.stop(sid);
  members.foundings = 0;
  members.quorumLosses = 0;
  world.cluster.step();
}
