/** Restores of an ensemble on the test cluster, and what clients and volumes show of them. */
import { expect } from "vitest";
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "../../support/strict-client.ts";
import { BackupObjects } from "./backup-objects.ts";
import { clusterTransport } from "./cluster-transport.ts";
import type { EnsembleOnCluster } from "./ensemble-on-cluster.ts";
import { eventually } from "./eventually.ts";
import { apply, kubectl } from "./kubectl.ts";

const PAUSE_MS = 200;

export class Restoring {
  readonly backups: BackupObjects;
  readonly #ensemble: EnsembleOnCluster;

  constructor(ensemble: EnsembleOnCluster) {
    this.#ensemble = ensemble;
    this.backups = new BackupObjects(ensemble.namespace);
  }

  /** Takes a backup into the store "store". */
  async backUp(name: string): Promise<void> {
    await this.backups.apply("EnsembleBackup", name, {
      ensemble: this.#ensemble.name,
      store: "store",
    });
    await this.backups.whenPhase(`ensemblebackup ${name}`, "Complete");
  }

  /** Creates a restore of a backup. It has the consent once its data is ready. */
  async begin(name: string, backup: string): Promise<void> {
    const spec = { ensemble: this.#ensemble.name, backup };
    await this.backups.apply("EnsembleRestore", name, spec);
    await this.backups.whenPhase(`ensemblerestore ${name}`, "AwaitsConsent");
    await this.backups.apply("EnsembleRestore", name, { ...spec, ensembleUid: await this.uid() });
  }

  async remove(name: string): Promise<void> {
    await kubectl(`delete ensemblerestore ${name} -n ${this.#ensemble.namespace} --timeout=60s`);
  }

  async uid(): Promise<string | undefined> {
    return (await this.#ensemble.observe()).status?.ensembleUid;
  }

  /**
   * Begins a restore, and cancels it when some members have the data. Half of the members or more
   * cannot get it. With fewer, the switch would come as soon as those seem unwell for a moment.
   */
  async beginAndCancel(name: string, backup: string): Promise<void> {
    const { namespace, name: ensemble } = this.#ensemble;
    const names = (await this.#ensemble.pods()).map(({ metadata }) => metadata.name);
    const values = names.slice(0, Math.ceil(names.length / 2));
    const matchExpressions = [
      { key: "statefulset.kubernetes.io/pod-name", operator: "In", values },
    ];
    const before = await this.uid();
    const ports = [2888, 3888, 53].map((port) => ({ port }));
    const egress = [{ ports: [...ports, { port: 53, protocol: "UDP" }] }];
    await apply({
      apiVersion: "networking.k8s.io/v1",
      kind: "NetworkPolicy",
      metadata: { name, namespace },
      spec: { podSelector: { matchExpressions }, policyTypes: ["Egress"], egress },
    });
    await this.begin(name, backup);
    const words = "must download the restored data before the switch. Member";
    await this.backups.whenPhase(`ensemblerestore ${name}`, "Restoring", words);
    const isStaged = async (): Promise<boolean> => (await this.#folders()).includes("restored-");
    await eventually(`a member of ${ensemble} has the data of ${name}`, isStaged);
    await this.remove(name);
    await kubectl(`delete networkpolicy ${name} -n ${namespace}`);
    const isClean = async (): Promise<boolean> => !/restor/u.test(await this.#folders());
    await eventually(`${ensemble} has nothing left of ${name}`, isClean);
    expect(await this.uid()).toBe(before);
  }

  /**
   * Runs `action`, and returns the longest time in which no session could be opened, in ms.
   * Opening one is a write, and a restore ends all sessions.
   */
  async measureOutage(action: () => Promise<unknown>): Promise<number> {
    let lastMs = performance.now();
    let longestMs = 0;
    const state = { isOver: false };
    const knock = async (server: string): Promise<void> => {
      while (!state.isOver) {
        try {
          const options = { transport: clusterTransport, firstConnectTimeoutMs: 1000 };
          await (await connect(server, options)).close();
          longestMs = Math.max(longestMs, performance.now() - lastMs);
          lastMs = performance.now();
        } catch {
          // The next attempt shows how long this lasts.
        }
        await sleep(PAUSE_MS);
      }
    };
    const knocks = this.#ensemble.connectString.split(",").slice(0, 3).map(knock);
    await action().finally(() => (state.isOver = true));
    longestMs = Math.max(longestMs, performance.now() - lastMs);
    await Promise.all(knocks);
    return Math.round(longestMs);
  }

  /** Returns the names in the data folders of all members. */
  async #folders(): Promise<string> {
    const lists = (await this.#ensemble.pods()).map(({ metadata }) =>
      kubectl(`exec -n ${this.#ensemble.namespace} ${metadata.name} -- ls /var/lib/ensemble/data`),
    );
    return (await Promise.all(lists)).join("");
  }
}
