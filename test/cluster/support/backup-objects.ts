/** The objects for backups in one namespace of the test cluster. */
import type { ArchiveStatus } from "../../../src/operator/api/backup-status.ts";
import { eventually } from "./eventually.ts";
import { ENSEMBLE, openKubeClient } from "./kube-client.ts";
import { apply, run } from "./kubectl.ts";

/** The part of a status that the tests look at. */
export interface BackupStatus {
  readonly phase?: string;
  readonly archive?: string;
  readonly archives?: readonly ArchiveStatus[];
  readonly gaps?: number;
  readonly lastVerifiedTime?: string;
  readonly conditions?: readonly { readonly message: string }[];
}

export class BackupObjects {
  readonly #namespace: string;
  readonly #client = openKubeClient();

  constructor(namespace: string) {
    this.#namespace = namespace;
  }

  apply(kind: string, name: string, spec: object): Promise<string> {
    const metadata = { name, namespace: this.#namespace };
    return apply({ apiVersion: "ensemble.dev/v1", kind, metadata, spec });
  }

  /** Creates a store with a new volume. Both get this name. */
  async storeOnVolume(name: string, fields: object = {}): Promise<void> {
    const metadata = { name, namespace: this.#namespace };
    const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
    await apply({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec });
    await this.apply("EnsembleBackupStore", name, { volume: { claimName: name }, ...fields });
  }

  /** Reads an object such as "ensemblebackup daily". Polling with kubectl would take half a core. */
  async status(what: string): Promise<BackupStatus> {
    const [kind = "", name = ""] = what.split(" ");
    const type = { ...ENSEMBLE, kind, plural: `${kind}s` };
    const object = await this.#client.get(type, { namespace: this.#namespace, name });
    if (!object) throw new Error(`There is no ${what} in ${this.#namespace}`);
    return (object as { status?: BackupStatus }).status ?? {};
  }

  /** Waits until an object reports a phase, with a message that has these words. */
  async whenPhase(what: string, phase: string, words = ""): Promise<BackupStatus> {
    let status: BackupStatus = {};
    const hasPhase = async (): Promise<boolean> => {
      status = await this.status(what);
      return status.phase === phase && (status.conditions?.[0]?.message ?? "").includes(words);
    };
    await eventually(`${what} is ${phase}`, hasPhase).catch(async (cause: unknown) => {
      const { stdout } = await run("kubectl", ["get", "ens,pods,events", "-n", this.#namespace]);
      throw new Error(`${what}: ${JSON.stringify(status)}\n${stdout}`, { cause });
    });
    return status;
  }

  /** Waits until the archive of a schedule has a transaction of this node. */
  async whenArchived(schedule: string, path: string, location = "/archive"): Promise<void> {
    const pod = ["exec", "-n", this.#namespace, `deploy/${schedule}-archiver`, "--"];
    const log = ["ensemble", "backup", "log", location, "--path", path, "--json"];
    const isThere = async () => (await run("kubectl", [...pod, ...log])).stdout.includes(path);
    await eventually(`the archive of ${schedule} has ${path}`, isThere);
  }
}
