/** The objects and claims of a running Ensemble, as a version's operator leaves them. */
import type { Json, Stored } from "../../kube/support/fake-api-server.ts";
import type { Facts } from "../support/facts.ts";
import { FIRST } from "../support/recordings.ts";
import {
  CLAIMS,
  KINDS,
  VOTERS,
  ensembleUidOf,
  inWorld,
  install,
  reach,
  readObjects,
  writeObjects,
  type World,
} from "./simulated-cluster.ts";
import type { Store } from "./store.ts";

export const kubernetesObjects: Store = {
  name: "kubernetes-objects",
  since: FIRST,
  async write(version, folder) {
    const objects = await inWorld(version, async (world) => {
      // Identities are counted from 1 here. A wrongly founded ensemble must get another one.
      world.apply({ replicas: 1 }, "earlier");
      world.startOperator();
      await world.until(() => world.condition("Ready", "earlier") === "True/AsWanted");
      await world.stopOperators();
      await reach(world, { replicas: VOTERS.length });
      const isOurs = ({ metadata }: Stored): boolean => !metadata.name.includes("earlier");
      return Object.fromEntries(KINDS.map((kind) => [kind, world.server.all(kind).filter(isOurs)]));
    });
    return [writeObjects(folder, objects)];
  },
  async open(version, folder) {
    const read = () => readObjects(folder);
    const ensembleUid = ensembleUidOf(read());
    const running = await inWorld(version, async (world) => {
      install(world, read(), ensembleUid);
      // A change shows that the operator is in charge, because the old status says Ready already.
      await reach(world, { observers: 1 });
      return { ...describeData(world), ...describeChildren(world) };
    });
    const fromClaims = await inWorld(version, async (world) => {
      install(world, { [CLAIMS]: read()[CLAIMS]! }, ensembleUid);
      await reach(world, { replicas: VOTERS.length });
      return describeData(world);
    });
    return { ...prefixed("running", running), ...prefixed("from claims", fromClaims) };
  },
};

function prefixed(prefix: string, facts: Facts): Facts {
  return Object.fromEntries(Object.entries(facts).map(([key, is]) => [`${prefix}: ${key}`, is]));
}

/** Describes whether the ensemble is still the one with the data. */
function describeData(world: World): Facts {
  const { foundings, quorumLosses, committed } = world.members();
  const facts: Facts = {
    identity: (world.ensemble()["status"] as Json)["ensembleUid"],
    members: { foundings, quorumLosses, voters: committed?.voters },
  };
  for (const sid of VOTERS) {
    const { metadata } = world.server.get(CLAIMS, `data-zk-${sid - 1}`)!;
    facts[`claim ${metadata.name}`] = metadata.uid;
  }
  return facts;
}

/** Describes what Kubernetes lets nobody change, and what clients depend on. */
function describeChildren({ server }: World): Facts {
  const set = server.get("statefulsets", "zk")!;
  const { selector, serviceName, podManagementPolicy, volumeClaimTemplates } = set["spec"] as Json;
  const secret = server.get("secrets", "zk-admin")!;
  return {
    StatefulSet: { uid: set.metadata.uid, selector, serviceName, podManagementPolicy },
    "templates of claims": volumeClaimTemplates,
    Secret: { uid: secret.metadata.uid, data: secret["data"] },
    Services: ["zk", String(serviceName)].map((name) => server.get("services", name)?.metadata.uid),
  };
}
