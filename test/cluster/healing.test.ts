/** A second node fails while the member of the first is away. Healing must not cost the quorum. */
import { describe, expect, test } from "vitest";
import { DEADLINE_MS } from "../support/deadline.ts";
import { connect } from "../support/strict-client.ts";
import { withoutNewVolumes } from "./support/cluster-programs.ts";
import { clusterTransport } from "./support/cluster-transport.ts";
import { eventually } from "./support/eventually.ts";
import { kubectl, run } from "./support/kubectl.ts";
import { NODES, killNode, repairNode, whenNodeIsReady } from "./support/nodes.ts";
import { NAMESPACE, SPEC, ensemble, podNamed } from "./support/on-three-nodes.ts";
import { useEnsemble, volumes } from "./support/on-three-nodes.ts";
import { HAS_PODS } from "./support/which-cluster.ts";

const POLL = { interval: 1000 };

async function whenSaid(words: string): Promise<void> {
  const isSaid = async () => JSON.stringify((await ensemble.observe()).status).includes(words);
  await eventually(`the status says '${words}'`, isSaid);
}

/** Creates a node as soon as a quorum serves, and returns all nodes. */
async function write(path: string): Promise<string[]> {
  const options = { transport: clusterTransport, firstConnectTimeoutMs: DEADLINE_MS };
  const client = await connect(ensemble.connectString, options);
  try {
    await client.create(path);
    return (await client.getChildren("/")).children.toSorted();
  } finally {
    await client.close();
  }
}

describe.skipIf(!HAS_PODS)("When a second node is lost", () => {
  useEnsemble();

  test("a member without room keeps its volume, and counts when its node is back", async () => {
    await ensemble.want({ ...SPEC, placement: { replaceAfterSeconds: 10 } });
    await ensemble.whenReady();
    const before = await volumes();
    await killNode("node-2");
    await whenSaid("nodes are available");
    const { stdout } = await run("kubectl", ["ensemble", "status", "-n", NAMESPACE]);
    expect(stdout).toContain("Bring back node node-2, or add a node with room");
    await write("/meanwhile");
    await killNode("node-3");
    await repairNode("node-2");
    expect(await write("/after")).toEqual(["after", "meanwhile", "zookeeper"]);
    expect(await volumes()).toEqual(before);
    expect(await ensemble.events("PodFenced")).toEqual([]);
  });

  test("a member whose new volume has no data yet goes back to its former one", async () => {
    const placement = { replaceAfterSeconds: 10, allowMajorityInOnePlace: true };
    await ensemble.whenReady();
    await ensemble.want({ ...SPEC, placement });
    await ensemble.whenReady();
    const before = await volumes();
    const lost = (await podNamed("demo-1"))!.spec.nodeName!;
    const chosenNode = async (): Promise<string> => {
      const path = "{.metadata.annotations.volume\\.kubernetes\\.io/selected-node}";
      return kubectl(`get pvc data-demo-1 -n ${NAMESPACE} --ignore-not-found -o jsonpath=${path}`);
    };
    await withoutNewVolumes(async () => {
      await killNode(lost);
      await expect.poll(chosenNode, POLL).toBeOneOf(NODES.filter((node) => node !== lost));
      expect(await volumes()).toContainEqual(expect.stringMatching(/=Retain$/u));
      await write("/replaced");
      const chosen = await chosenNode();
      const second = NODES.find((node) => node !== lost && node !== chosen)!;
      await killNode(second);
      await whenNodeIsReady(second, "Unknown");
    });
    // The new pod runs, but no leader can send it the data.
    const restarts = async () => (await podNamed("demo-1"))?.status.containerStatuses?.length;
    await expect.poll(restarts, POLL).toBe(1);
    await ensemble.want({ ...SPEC, placement: { replaceLostMembers: false } });
    await repairNode(lost);
    expect(await write("/back")).toEqual(expect.arrayContaining(["after", "back", "replaced"]));
    expect((await podNamed("demo-1"))?.spec.nodeName).toBe(lost);
    expect(await ensemble.events("VolumeRecalled")).toHaveLength(1);
    await expect.poll(volumes, POLL).toEqual(before);
  });

  test("a new volume that votes during a pause closes the way back", async () => {
    await ensemble.whenReady();
    const field = (path: string) => () => kubectl(`get pv -o jsonpath={.items[*].${path}}`);
    const notes = field("metadata.annotations.ensemble\\.dev/kept");
    await withoutNewVolumes(async () => {
      await kubectl(`annotate pvc data-demo-1 -n ${NAMESPACE} ensemble.dev/move=true`);
      await expect.poll(field("status.phase"), POLL).toContain("Released");
      await ensemble.want({ ...SPEC, paused: true });
      await whenSaid("Paused");
      expect(await notes()).not.toContain("isOutdated");
    });
    await expect.poll(notes, POLL).toContain('"isOutdated":true');
    await ensemble.want(SPEC);
    await ensemble.whenReady();
    await expect.poll(volumes, POLL).toHaveLength(3);
  });
});
