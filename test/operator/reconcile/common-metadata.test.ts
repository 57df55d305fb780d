/** Tests of `spec.commonMetadata`, on the fake API server. */
import { expect, onTestFinished, test } from "vitest";
import type { Json } from "../../kube/support/fake-api-server.ts";
import { World } from "./support/world.ts";

const KINDS = ["statefulsets", "configmaps", "services", "secrets", "persistentvolumeclaims"];

test("labels and annotations come and go on all objects, and no pod restarts", async () => {
  const world = await World.open();
  onTestFinished(() => world.close());
  const { server } = world;
  const all = () => KINDS.flatMap((kind) => server.all(kind).map(({ metadata }) => metadata));
  const templates = () =>
    server
      .all("statefulsets")
      .flatMap(({ spec }) => (spec as Json)["volumeClaimTemplates"] as Json[]);
  const teams = (field: string) =>
    [...all(), ...templates().map(({ metadata }) => metadata as Json)].map(
      (metadata) => (metadata[field] as Json | undefined)?.["team"],
    );
  const want = async (label?: string, annotation?: string): Promise<void> => {
    const [labels, annotations] = [label, annotation].map((team) => (team ? { team } : {}));
    world.apply({ commonMetadata: { labels, annotations } });
    const are = (field: string, team?: string) => teams(field).every((one) => one === team);
    const isReady = () => world.condition("Ready") === "True/AsWanted" && templates().length === 2;
    await world.until(() => isReady() && are("labels", label) && are("annotations", annotation));
  };
  world.startOperator();
  await want("a");
  expect(server.all("secrets")).toHaveLength(4);
  const pods = server.all("pods").map(({ metadata }) => metadata.uid);
  const claim = server.get("persistentvolumeclaims", "data-zk-0")!;
  const labels = { ...(claim.metadata["labels"] as Json), theirs: "stays" };
  server.patch("persistentvolumeclaims", claim, { metadata: { ...claim.metadata, labels } });
  await want("b", "c");
  await want(undefined, "c");
  await want();
  expect(server.all("pods").map(({ metadata }) => metadata.uid)).toEqual(pods);
  expect(JSON.stringify(all())).toContain('"theirs":"stays"');
});
