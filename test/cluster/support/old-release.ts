/**
 * A Helm release of ZooKeeper servers, with clients that know only its names: one group lists the
 * pods, and one uses the Service.
 */
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { DEADLINE_MS } from "../../support/deadline.ts";
import { connect } from "../../support/strict-client.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { clusterTransport } from "./cluster-transport.ts";
import { OPERATOR, OPERATOR_NAMESPACE } from "./ensemble-on-cluster.ts";
import { eventually } from "./eventually.ts";
import { get, kubectl, must, run, type Ran } from "./kubectl.ts";
import { podHosts } from "./old-shapes.ts";
import { UnderLoad } from "./under-load.ts";

interface Listed {
  readonly items: readonly {
    readonly kind: string;
    readonly metadata: {
      readonly name: string;
      readonly uid: string;
      readonly annotations?: object;
    };
    readonly spec: { readonly clusterIP?: string };
  }[];
}

export class OldRelease {
  readonly namespace: string;
  readonly #addresses: readonly string[];
  readonly #service: string;
  readonly #loads: UnderLoad[] = [];

  /** The namespace ends with the running test, which prints all about it if it fails. */
  constructor(namespace: string, replicas: number, service = "zk") {
    this.namespace = namespace;
    this.#addresses = podHosts(namespace, replicas).map((host) => `${host}:2181`);
    this.#service = `${service}.${namespace}.svc.cluster.local:2181`;
    onTestFinished(async ({ task }) => {
      if (task.result?.state === "fail") console.log(await this.#explain());
      await Promise.allSettled(this.#loads.map((load) => load.stop()));
      await kubectl(`delete namespace ${namespace} --ignore-not-found --timeout=200s`);
    });
  }

  /** Installs the objects, and starts the clients. */
  async install(objects: readonly object[]): Promise<void> {
    const chart = temporaryFolder();
    await mkdir(join(chart, "templates"));
    await writeFile(join(chart, "Chart.yaml"), "{apiVersion: v2, name: old, version: 1.0.0}");
    for (const [index, object] of objects.entries()) {
      await writeFile(join(chart, "templates", `${index}.yaml`), JSON.stringify(object, null, 1));
    }
    await must("helm", ["install", "old", chart, "-n", this.namespace, "--create-namespace"]);
    await this.whenServing();
    for (const [index, servers] of [this.#addresses.join(","), this.#service].entries()) {
      const options = { root: `/load-${index}`, isSyncReliable: false };
      this.#loads.push(await UnderLoad.start(servers, options));
    }
  }

  /** Waits until each of the old names accepts a new session. */
  async whenServing(): Promise<void> {
    const options = { transport: clusterTransport, firstConnectTimeoutMs: 100_000 };
    for (const address of [...this.#addresses, this.#service]) {
      await (await connect(address, options)).close();
    }
  }

  /** Runs `kubectl ensemble adopt`, and prints what it says. */
  async adopt(flags = ""): Promise<Ran> {
    const line = `ensemble adopt statefulset/zk -n ${this.namespace} --dns-wait 1s ${flags}`;
    const limit = flags.includes("--timeout") ? [] : ["--timeout", `${DEADLINE_MS / 1000}s`];
    const ran = await run("kubectl", [...line.trim().split(" "), ...limit]);
    console.log(`adopt ${flags}: ${ran.code}\n${ran.stdout}${ran.stderr}`);
    return ran;
  }

  /** Runs `action`, and prints how it affected the writes of both groups of clients. */
  async during(event: string, action: () => Promise<unknown>): Promise<void> {
    const [byPods, byService] = this.#loads;
    await byPods!.during(`${event}, pods`, () => byService!.during(`${event}, Service`, action));
  }

  /** Returns objects of these kinds, without what changes by itself. */
  async describe(kinds: string): Promise<object[]> {
    const { items } = await get<Listed>(`${kinds} -n ${this.namespace}`);
    return items.map(({ kind, metadata: { name, uid, annotations }, spec }) => {
      return { kind, name, uid, annotations, spec };
    });
  }

  /** Takes the servers over in two commands, so that the pauses of both parts are known. */
  async takeOver(commands = 1): Promise<void> {
    const claims = await this.describe("pvc");
    for (const [event, flags] of Object.entries({ join: " --join-only", "take over": "" })) {
      await this.during(event, async () => {
        const runs = Array.from({ length: commands }, () => this.adopt(`--apply --yes${flags}`));
        for (const { code } of await Promise.all(runs)) expect(code).toBe(0);
      });
    }
    expect(await kubectl(`get pods -n ${this.namespace} -l app=zk -o name`)).toBe("");
    for (const load of this.#loads) load.relyOnSync();
    const addresses = () => kubectl(`get svc -n ${this.namespace} -o jsonpath={..clusterIP}`);
    const before = await addresses();
    await this.during("uninstall", async () => {
      await must("helm", ["uninstall", "old", "-n", this.namespace]);
      const areBack = async (): Promise<boolean> => (await addresses()) === before;
      await eventually("the Services have their addresses again", areBack);
      await this.whenServing();
    });
    expect(await this.describe("pvc")).toEqual(expect.arrayContaining(claims));
  }

  /** Ends the clients; returns the sessions and the acknowledged writes that they have lost. */
  async finish(): Promise<string[]> {
    const loads = this.#loads.splice(0);
    console.log(this.namespace, ...loads.map((load) => load.format()));
    return (await Promise.all(loads.map((load) => load.finish()))).flat();
  }

  async #explain(): Promise<string> {
    const lines = [
      "get pods,svc,endpointslices,networkpolicies,pvc -o wide",
      "get ensembles -o jsonpath={..status}",
      "get events --sort-by=.lastTimestamp",
      "logs --prefix --tail=40 -l app=zk",
      "logs --prefix --tail=20 -l app.kubernetes.io/name=ensemble",
    ].map((line) => `${line} -n ${this.namespace}`);
    lines.push(`logs --tail=20 -l ${OPERATOR} -n ${OPERATOR_NAMESPACE}`);
    const said = await Promise.all(lines.map((line) => run("kubectl", line.split(" "))));
    const tables = this.#loads.map((load) => load.format());
    return [...tables, ...said.map(({ stdout, stderr }) => stdout + stderr)].join("\n");
  }
}
