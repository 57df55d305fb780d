/**
 * The operator of one ensemble on this machine. Its own reconcile logic runs on a fake API server,
 * with real `ensemble member` processes as pods.
 */
import { seededRandom, nullLogger } from "../../../src/base/index.ts";
import { EventRecorder, KubeClient, KubeConnection } from "../../../src/kube/index.ts";
import { OtherOperators } from "../../../src/operator/objects/other-operators.ts";
import { Controller } from "../../../src/operator/reconcile/controller.ts";
import { systemTimers } from "../../../src/system/timers.ts";
import { FakeApiServer, type Json } from "../../kube/support/fake-api-server.ts";
import { configOf } from "../../kube/support/fixture.ts";
import { eventually } from "../eventually.ts";
import { LoopbackPods } from "./loopback-pods.ts";

const REQUEST_TIMEOUT_MS = 20_000;

/** The part of an Ensemble's status that tests look at. */
export interface StatusSeen {
  readonly phase?: string;
  readonly ensembleUid?: string;
  readonly recovery?: { readonly lostEnsembleUid: string };
  readonly members?: readonly { readonly id: number; readonly zxid?: string; reason?: string }[];
  readonly conditions?: readonly Record<"type" | "status" | "reason" | "message", string>[];
}

/** An operator with its Ensemble `zk` in namespace `default`. */
export class LoopbackOperator {
  readonly server: FakeApiServer;
  readonly pods: LoopbackPods;
  readonly #connection: KubeConnection;
  readonly #controller: Controller;

  private constructor(server: FakeApiServer) {
    this.server = server;
    this.pods = new LoopbackPods(server);
    this.#connection = new KubeConnection(configOf(server), systemTimers);
    const client = new KubeClient(this.#connection, systemTimers, REQUEST_TIMEOUT_MS);
    const basics = { client, timers: systemTimers, random: seededRandom(1), logger: nullLogger };
    const names = { controller: "ensemble.dev/operator", instance: "operator-0" };
    let uids = 0;
    this.#controller = new Controller({
      ...basics,
      members: this.pods.access(),
      events: new EventRecorder({ ...basics, ...names }),
      namespaces: [],
      defaultImage: "ensemble:1.0.0",
      installation: { namespace: "ensemble-system", consoleNamespaces: [] },
      maxConcurrentUpgrades: 3,
      upgradeSoakSeconds: 0,
      makeUid: () => `5f1f3b9a-0000-4000-8000-00000000000${(uids += 1)}`,
      lease: null,
      others: new OtherOperators({ ...basics, lease: null }),
      mayAct: () => true,
    });
  }

  /** Starts the operator. There is no Ensemble yet. */
  static async start(): Promise<LoopbackOperator> {
    const server = await FakeApiServer.start();
    server.honoursSelectors = true;
    const operator = new LoopbackOperator(server);
    operator.pods.start();
    operator.#controller.startCache();
    operator.#controller.startWork();
    return operator;
  }

  /** Creates the Ensemble, or changes its spec. */
  want(spec: Json): void {
    const held = this.server.get("ensembles", "zk");
    if (held === undefined) this.server.create("ensembles", { ...ENSEMBLE, spec });
    else this.server.patch("ensembles", held, { spec });
  }

  get status(): StatusSeen {
    return this.server.get("ensembles", "zk")?.["status"] ?? {};
  }

  /** Returns `status/reason` of a condition; empty if the condition is missing. */
  conditionOf(type: string): string {
    const found = this.status.conditions?.find((condition) => condition.type === type);
    return found === undefined ? "" : `${found.status}/${found.reason}`;
  }

  /** Waits until `conditionOf(type)` returns `wanted`. */
  async until(type: string, wanted: string): Promise<void> {
    const isSo = (): boolean => this.conditionOf(type) === wanted;
    await eventually(`${type} is ${wanted}`, isSo);
  }

  /** Stops the operator and the pods. */
  async close(): Promise<void> {
    await this.#controller.stop();
    await this.pods.close();
    this.#connection.close();
    await this.server.close();
  }
}

const ENSEMBLE = {
  apiVersion: "ensemble.dev/v1",
  kind: "Ensemble",
  metadata: { name: "zk", namespace: "default" },
};
