/**
 * A simulated cluster for the operator's benchmark: a fake API server, nodes in three zones, and
 * Ensembles of three members with TLS. Each tenant has its own namespace.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { FakeApiServer, type Json, type Stored } from "../test/kube/support/fake-api-server.ts";
import { FakeCluster } from "../test/operator/reconcile/support/fake-cluster.ts";
import { FakeMembers } from "../test/operator/reconcile/support/fake-members.ts";
import { MemberAddresses, type Resident } from "./member-addresses.ts";

const MEMBERS = 3;
const NODES_PER_ZONE = 20;
const STEP_MS = 500;
const BOOKMARK_MS = 60_000;
const CLAIM_DEFAULTS = { passwordGeneration: 1, overlapSeconds: 604_800 };

interface Status {
  readonly phase?: string;
  readonly observedGeneration?: number;
  readonly conditions?: readonly { readonly type: string; readonly reason: string }[];
}

export class Fleet {
  readonly api: FakeApiServer;
  readonly names: readonly string[];
  readonly #cluster: FakeCluster;
  readonly #addresses = new MemberAddresses((address) => this.#residentAt(address));
  readonly #members = new Map<string, FakeMembers>();
  /** The names of pods, by address. */
  readonly #pods = new Map<string, string>();
  readonly #bookmarks: NodeJS.Timeout;

  private constructor(api: FakeApiServer, ensembles: number) {
    this.api = api;
    this.names = Array.from({ length: ensembles }, (_, index) => `zk${index}`);
    const now = (): string => new Date().toISOString();
    this.#cluster = new FakeCluster(api, (name) => this.#membersOf(name), now);
    this.#cluster.addressOf = (index, pod) => {
      const address = this.#addresses.open(index);
      this.#pods.set(address, pod);
      return address;
    };
    this.#cluster.nodeOf = (pod) => {
      const [ensemble = 0, ordinal = 0] = pod.slice("zk".length).split("-").map(Number);
      return `node-${ordinal}-${ensemble % NODES_PER_ZONE}`;
    };
    this.#bookmarks = setInterval(() => api.bookmark(), BOOKMARK_MS);
  }

  /** Creates the Ensembles, with grants for so many tenants in all. */
  static async open(ensembles: number, grants: number): Promise<Fleet> {
    const api = await FakeApiServer.start();
    api.honoursSelectors = true;
    const fleet = new Fleet(api, ensembles);
    for (let zone = 0; zone < MEMBERS; zone += 1) {
      for (let index = 0; index < NODES_PER_ZONE; index += 1) {
        const labels = { "topology.kubernetes.io/zone": `zone-${zone}` };
        api.create("nodes", {
          metadata: { name: `node-${zone}-${index}`, namespace: "", labels },
          status: { conditions: [{ type: "Ready", status: "True" }] },
        });
      }
    }
    for (const [first, name] of fleet.names.entries()) {
      const tenants = [];
      for (let index = first; index < grants; index += ensembles) {
        tenants.push({ namespace: `team-${index}`, name: "app", path: `/team-${index}` });
      }
      api.create("ensembles", {
        apiVersion: "ensemble.dev/v1",
        kind: "Ensemble",
        metadata: { name, namespace: "default" },
        spec: { replicas: MEMBERS, ...(tenants.length > 0 && { tenancy: { tenants } }) },
      });
    }
    return fleet;
  }

  /** Whether all Ensembles and all claims are ready. */
  get isReady(): boolean {
    const isAsWanted = (one: Stored): boolean =>
      statusOf(one).conditions?.find(({ type }) => type === "Ready")?.reason === "AsWanted";
    const claims = this.api.all("ensembletenants");
    const areServed = claims.every((one) => statusOf(one).phase === "Ready");
    return areServed && this.api.all("ensembles").every(isAsWanted);
  }

  /** Claims so many more grants. */
  claim(count: number): void {
    const first = this.api.all("ensembletenants").length;
    for (let index = first; index < first + count; index += 1) {
      const ensemble = { namespace: "default", name: this.names[index % this.names.length] };
      this.api.create("ensembletenants", {
        apiVersion: "ensemble.dev/v1",
        kind: "EnsembleTenant",
        metadata: { name: "app", namespace: `team-${index}` },
        spec: { ...CLAIM_DEFAULTS, ensemble },
      });
    }
  }

  /** Makes one follower of each Ensemble accept connections, but answer nothing. */
  silenceFollowers(): void {
    for (const members of this.#members.values()) members.silent.add(members.leader === 1 ? 2 : 1);
  }

  endSilence(): void {
    for (const members of this.#members.values()) members.silent.clear();
  }

  /** Changes a setting of members. Returns a test for whether the status is about that change. */
  edit(name: string): () => boolean {
    const before = this.api.get("ensembles", name);
    if (before === undefined) throw new Error(`There is no Ensemble ${name}`);
    const config = { maxClientCnxns: 100 + Number(before.metadata["generation"]) };
    const spec = { ...(before["spec"] as Json), config };
    const { generation } = this.api.patch("ensembles", before, { spec }).metadata;
    return () => statusOf(this.api.get("ensembles", name)).observedGeneration === generation;
  }

  /** Lets StatefulSets, kubelets and members take one step. */
  async step(): Promise<void> {
    this.#cluster.step();
    for (const members of this.#members.values()) members.step();
    await sleep(STEP_MS);
  }

  async close(): Promise<void> {
    clearInterval(this.#bookmarks);
    this.#addresses.close();
    await this.api.close();
  }

  #membersOf(name: string): FakeMembers {
    const members = this.#members.get(name) ?? new FakeMembers();
    this.#members.set(name, members);
    return members;
  }

  #residentAt(address: string): Resident {
    const [name = "", ordinal] = (this.#pods.get(address) ?? "").split("-");
    const secret = this.api.get("secrets", `${name}-member-tls`);
    const store = (secret?.["data"] as Record<string, string> | undefined)?.["client.pem"];
    return { members: this.#membersOf(name), sid: Number(ordinal) + 1, pem: store && atob(store) };
  }
}

function statusOf(object: Stored | undefined): Status {
  return object?.["status"] ?? {};
}
