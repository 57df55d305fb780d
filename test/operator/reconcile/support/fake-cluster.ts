/**
 * Simulates how Kubernetes handles StatefulSets, on the objects of a fake API server. Pods with
 * names, revisions and claims come and go. They run after a while, and are ready when their member
 * serves. Each `step()` stands for some hundred milliseconds of a cluster.
 */

import { createHash } from "node:crypto";
import { hashText } from "../../../../src/base/index.ts";
import { podSpecOf } from "../../../../src/kube/index.ts";
import { findCopy, parseTenancy } from "../../../../src/config/index.ts";
import { parseStagingOrder } from "../../../../src/operator/desired/member-orders.ts";
import { canonicalJson } from "../../../../src/operator/objects/canonical-json.ts";
import type { FakeApiServer, Json, Stored } from "../../../kube/support/fake-api-server.ts";
import { MISSPELT, isForBackups } from "./fake-backups.ts";
import { FakeContainers } from "./fake-containers.ts";
import type { FakeMembers } from "./fake-members.ts";
import { loadTls } from "./fake-tls.ts";

interface ClaimSpec extends Json {
  readonly resources: { readonly requests: { readonly storage: string } };
}

const OWNED = [
  "statefulsets",
  "configmaps",
  "secrets",
  "services",
  "serviceaccounts",
  "poddisruptionbudgets",
  "networkpolicies",
  "endpointslices",
  "servicemonitors",
  "prometheusrules",
  "pods",
  "ensemblerestores",
  "deployments",
];

const BACKUP_KINDS = ["backupstores", "backupschedules", "backups", "restores"];
const OWNERS = [
  "ensembles",
  "statefulsets",
  "jobs",
  "deployments",
  "ensembletenants",
  ...BACKUP_KINDS.map((kind) => `ensemble${kind}`),
];

/** Creates the pods of StatefulSets, and starts a simulated member for each pod. */
export class FakeCluster {
  readonly #server: FakeApiServer;
  readonly #members: (ensemble: string) => FakeMembers;
  /** The members whose pods have been started, by the uid of the pod. */
  readonly #started = new Map<string, { readonly ensemble: string; readonly sid: number }>();
  /** The uids of the running pods whose members wait for a restore pod. */
  readonly #waiting = new Set<string>();
  /** The settings annotation of each pod when its kubelet last looked at its volumes, by uid. */
  readonly #marks = new Map<string, unknown>();
  /** Whether file systems grow only when they are mounted again. */
  growsUnmountedOnly = false;
  /** Returns the message with which Kubernetes refuses a pod, or null if it does not. */
  refusalOf: (pod: string) => string | null = () => null;
  /** Returns the address of a pod by its number. */
  addressOf: (index: number, pod: string) => string = (index) => `10.0.0.${index}`;
  /** Returns the node of a new pod; null if no node takes it. @default pods run without a node */
  nodeOf: (pod: string) => string | null | undefined = () => undefined;
  /** Whether a member may start that must ask a restore pod for data, or for its verdict. */
  admits: (url: string, wantsData: boolean) => boolean = () => true;
  /** The images whose members never start, with the reason that their containers wait for. */
  readonly brokenImages = new Map<string, string>();
  /** True if a node takes the pod of a probe. */
  hasRoom = true;
  /** The node label that new volumes are tied to; null if they can follow their pods anywhere. */
  volumeTopologyKey: string | null = "kubernetes.io/hostname";
  readonly containers = new FakeContainers();
  #addresses = 0;
  #volumes = 0;

  readonly #now: () => string;

  /** @param now - returns the time of day in the format of objects. */
  constructor(
    server: FakeApiServer,
    members: (ensemble: string) => FakeMembers,
    now: () => string,
  ) {
    this.#server = server;
    this.#members = members;
    this.#now = now;
  }

  step(): void {
    this.#orphan();
    this.#collect();
    const podsOf = Map.groupBy(this.#server.all("pods"), ({ metadata }) =>
      metadata.name.replace(/-[0-9]+$/u, ""),
    );
    for (const set of this.#server.all("statefulsets"))
      this.#follow(set, podsOf.get(set.metadata.name) ?? []);
    this.#reap();
    for (const job of this.#server.all("jobs"))
      if (!isForBackups(job) && job.metadata.namespace === "default") this.#probe(job);
    for (const pod of this.#server.all("pods")) if (!isForBackups(pod)) this.#run(pod);
    for (const claim of this.#server.all("persistentvolumeclaims")) this.#grow(claim);
  }

  /** Makes all kubelets update their volumes, as they do about every minute. */
  remount(): void {
    this.#marks.clear();
  }

  /** Completes deletions of StatefulSets that keep their pods: the pods lose their owner first. */
  #orphan(): void {
    for (const set of this.#server.all("statefulsets")) {
      const { deletionTimestamp, finalizers = [], name, namespace, uid } = set.metadata;
      if (deletionTimestamp === undefined || !(finalizers as unknown[]).includes("orphan"))
        continue;
      for (const pod of this.#server.all("pods")) {
        const owners = (pod.metadata["ownerReferences"] ?? []) as { uid: string }[];
        if (!owners.some((owner) => owner.uid === uid)) continue;
        const metadata = { ...pod.metadata, ownerReferences: [] };
        this.#server.patch("pods", pod, { metadata });
      }
      this.#server.remove("statefulsets", name, namespace);
    }
  }

  /** Deletes the children of deleted objects. */
  #collect(): void {
    const uids = new Set(
      OWNERS.flatMap((kind) => this.#server.all(kind).map(({ metadata }) => metadata.uid)),
    );
    for (const kind of OWNED) {
      for (const { metadata } of this.#server.all(kind)) {
        const owners = (metadata["ownerReferences"] ?? []) as { uid: string }[];
        const isOrphan = owners.length > 0 && owners.every(({ uid }) => !uids.has(uid));
        if (isOrphan) this.#server.remove(kind, metadata.name, metadata.namespace);
      }
    }
  }

  #follow(set: Stored, pods: readonly Stored[]): void {
    const spec = set["spec"] as {
      replicas: number;
      ordinals?: { start: number };
      template: { metadata: Json } & Json;
    };
    const start = spec.ordinals?.start ?? 0;
    const hash = createHash("sha256").update(canonicalJson(spec.template)).digest("hex");
    const updateRevision = `${set.metadata.name}-${hash.slice(0, 10)}`;
    const observedGeneration = set.metadata["generation"];
    this.#server.patch("statefulsets", set, { status: { observedGeneration, updateRevision } });
    for (let ordinal = start; ordinal < start + spec.replicas; ordinal += 1) {
      const name = `${set.metadata.name}-${ordinal}`;
      const pod = this.#server.get("pods", name);
      if (pod !== undefined) {
        this.#adopt(pod, set);
        continue;
      }
      const isMisspelt = spec.template["spec"].priorityClassName === MISSPELT;
      const refusal = isMisspelt ? "no such PriorityClass" : this.refusalOf(name);
      if (refusal !== null) {
        this.#tellRefusal(set.metadata.name, name, refusal);
        continue;
      }
      this.#claim(name, set);
      const labels = {
        ...(spec.template.metadata["labels"] as Json),
        "controller-revision-hash": updateRevision,
      };
      const ownerReferences = [{ kind: "StatefulSet", uid: set.metadata.uid }];
      const creationTimestamp = this.#now();
      const { annotations } = spec.template.metadata;
      this.#server.create("pods", {
        metadata: {
          name,
          namespace: "default",
          labels,
          ownerReferences,
          creationTimestamp,
          annotations,
        },
        spec: spec.template["spec"],
        status: { phase: "Pending" },
      });
    }
    const pattern = new RegExp(`^${set.metadata.name}-([0-9]+)$`);
    for (const { metadata } of pods) {
      const ordinal = pattern.exec(metadata.name)?.[1];
      if (ordinal !== undefined && Number(ordinal) >= start + spec.replicas) {
        this.#server.remove("pods", metadata.name);
      }
    }
  }

  #probe({ metadata: { name, uid }, spec }: Stored): void {
    const { template } = spec as { template: { metadata: Json } };
    const metadata = {
      ...template.metadata,
      name,
      namespace: "default",
      ownerReferences: [{ uid }],
    };
    const pod = this.#server.get("pods", name) ?? this.#server.create("pods", { metadata });
    const ended = { name: "ensemble", state: { terminated: { exitCode: 0 } } };
    const refused = { type: "PodScheduled", status: "False", message: "0/3 nodes are available" };
    const status = this.hasRoom ? { containerStatuses: [ended] } : { conditions: [refused] };
    this.#server.patch("pods", pod, { status });
  }

  #tellRefusal(set: string, pod: string, words: string): void {
    this.#server.put("events", `${set}.refused`, {
      reason: "FailedCreate",
      involvedObject: { kind: "StatefulSet", name: set },
      message: `Create Pod ${pod} in StatefulSet ${set} failed error: ${words}`,
      lastTimestamp: this.#now(),
    });
  }

  #adopt(pod: Stored, set: Stored): void {
    const owners = (pod.metadata["ownerReferences"] ?? []) as unknown[];
    if (owners.length > 0) return;
    const ownerReferences = [{ kind: "StatefulSet", uid: set.metadata.uid }];
    this.#server.patch("pods", pod, { metadata: { ...pod.metadata, ownerReferences } });
  }

  /**
   * Creates the claims of a new pod. A claim that exists already is mounted again, so its volume
   * grows.
   */
  #claim(pod: string, set: Stored): void {
    const { selector, volumeClaimTemplates } = set["spec"] as {
      selector: { matchLabels: Json };
      volumeClaimTemplates: { metadata: { name: string; labels?: Json }; spec: ClaimSpec }[];
    };
    for (const { metadata, spec } of volumeClaimTemplates) {
      const name = `${metadata.name}-${pod}`;
      const there = this.#server.get("persistentvolumeclaims", name);
      const capacity = ((there?.["spec"] ?? spec) as ClaimSpec).resources.requests;
      const status = { phase: "Bound", capacity };
      if (there !== undefined) {
        this.#server.patch("persistentvolumeclaims", there, { status });
        continue;
      }
      this.#volumes += 1;
      const volumeName = `volume-${this.#volumes}`;
      const labels = { ...metadata.labels, ...selector.matchLabels };
      const claim = this.#server.create("persistentvolumeclaims", {
        metadata: { ...metadata, name, namespace: "default", labels },
        spec: { ...spec, volumeName },
        status,
      });
      const claimRef = { name, uid: claim.metadata.uid };
      const key = this.volumeTopologyKey;
      const nodeSelectorTerms = key === null ? [] : [{ matchExpressions: [{ key }] }];
      const nodeAffinity = { required: { nodeSelectorTerms } };
      this.#server.create("persistentvolumes", {
        metadata: { name: volumeName, namespace: "" },
        spec: { claimRef, nodeAffinity, persistentVolumeReclaimPolicy: "Delete" },
      });
    }
  }

  /**
   * Grows a volume to the size that its claim requests, unless it must be mounted again for that.
   */
  #grow(claim: Stored): void {
    const { resources } = claim["spec"] as ClaimSpec;
    const status = claim["status"] as Json & { capacity: Json; conditions?: unknown };
    if (status.capacity["storage"] === resources.requests.storage) return;
    if (!this.growsUnmountedOnly) {
      const grown = { ...status, capacity: resources.requests };
      this.#server.patch("persistentvolumeclaims", claim, { status: grown });
    } else if (status.conditions === undefined) {
      const type = "FileSystemResizePending";
      const conditions = [{ type, status: "True", lastTransitionTime: this.#now() }];
      this.#server.patch("persistentvolumeclaims", claim, { status: { ...status, conditions } });
    }
  }

  /**
   * Stops members whose pod is gone or was replaced. Drops their data if the claim is gone, too.
   */
  #reap(): void {
    const pods = new Set(this.#server.all("pods").map(({ metadata }) => metadata.uid));
    for (const [uid, { ensemble, sid }] of this.#started) {
      if (pods.has(uid)) continue;
      this.#started.delete(uid);
      this.#members(ensemble).stop(sid);
      const pod = sid > 100 ? `${ensemble}-observers-${sid - 101}` : `${ensemble}-${sid - 1}`;
      const claim = this.#server.get("persistentvolumeclaims", `data-${pod}`);
      if (claim === undefined) this.#members(ensemble).forgetVolume(sid);
    }
  }

  #run(pod: Stored): void {
    const [, ensemble = "", set, ordinal] =
      /^(.+?)(-observers)?-([0-9]+)$/.exec(pod.metadata.name) ?? [];
    if (ordinal === undefined) return;
    const sid = Number(ordinal) + (set === undefined ? 1 : 101);
    const members = this.#members(ensemble);
    const status = pod["status"] as { phase: string; podIP?: string };
    const reason = this.brokenImages.get(podSpecOf(pod).containers[0]?.image ?? "");
    if (reason !== undefined) {
      const containerStatuses = [{ name: "ensemble", state: { waiting: { reason } } }];
      this.#server.patch("pods", pod, { status: { phase: "Pending", containerStatuses } });
      return;
    }
    if (status.phase === "Pending" || this.#waiting.has(pod.metadata.uid)) {
      const nodeName = this.nodeOf(pod.metadata.name);
      if (nodeName === null) {
        const conditions = [{ type: "PodScheduled", status: "False", reason: "Unschedulable" }];
        this.#server.patch("pods", pod, { status: { ...status, conditions } });
        return;
      }
      const blocked = this.containers.blockedStatusOf(pod);
      if (blocked !== null) {
        this.#server.patch("pods", pod, { status: { ...status, ...blocked } });
        return;
      }
      const settings = this.#settingsOf(ensemble, pod);
      const { source, verdict } = settings;
      const needsData = settings.survivor === sid && !members.hasData(sid, settings.ensembleUid);
      if (status.phase === "Pending") {
        this.#addresses += 1;
        const running = {
          phase: "Running",
          podIP: this.addressOf(this.#addresses, pod.metadata.name),
        };
        this.#server.patch("pods", pod, {
          spec: { ...(pod["spec"] as Json), nodeName },
          status: running,
        });
      }
      this.#waiting.add(pod.metadata.uid);
      if (source && needsData && !this.admits(source, true)) return;
      if (verdict && !members.hasData(sid, settings.ensembleUid) && !this.admits(verdict, false))
        return;
      this.#waiting.delete(pod.metadata.uid);
      this.#started.set(pod.metadata.uid, { ensemble, sid });
      members.start(sid, { ...settings, image: podSpecOf(pod).containers[0]?.image });
      return;
    }
    this.#followRestore(ensemble, sid, pod);
    // Simulates a kubelet that updates volumes only when the pod has changed.
    const annotations = pod.metadata["annotations"] as Json | undefined;
    const mark = ["settings", "tenants"].map((key) => annotations?.[`ensemble.dev/${key}`]).join();
    if (this.#marks.get(pod.metadata.uid) !== mark)
      members.mount(sid, this.#settingsOf(ensemble, pod));
    this.#marks.set(pod.metadata.uid, mark);
    const running = this.containers.runningStatusOf(pod, members.isReady(sid), this.#now());
    this.#server.patch("pods", pod, { status: { ...status, ...running } });
  }

  #followRestore(ensemble: string, sid: number, pod: Stored): void {
    const data = this.#server.get("configmaps", `${ensemble}-config`)?.["data"] as
      | { staging?: string; switch?: string }
      | undefined;
    const members = this.#members(ensemble);
    if (data?.switch !== undefined) {
      members.switchOver(sid, this.#settingsOf(ensemble, pod));
      return;
    }
    const order = parseStagingOrder(data?.staging ?? "");
    members.stage(sid, order?.ensembleUid, () => order !== null && this.admits(order.source, true));
  }

  #settingsOf(ensemble: string, pod: Stored) {
    const data = this.#server.get("configmaps", `${ensemble}-config`)?.["data"] as
      | { "zoo.cfg": string; founders?: string; recovery?: string; verdict?: string }
      | undefined;
    const uid = /^ensemble\.id=(.*)$/m.exec(data?.["zoo.cfg"] ?? "")?.[1] ?? "";
    const founders = data?.founders?.split(",").map(Number) ?? [];
    const { volumes = [] } = pod["spec"] as { volumes?: { secret?: { secretName: string } }[] };
    const secretNames = volumes.map(({ secret }) => secret?.secretName);
    const secretName = secretNames.find((one) => one === `${ensemble}-member-tls`) ?? "";
    const secret = this.#server.get("secrets", secretName)?.["data"] as Record<string, string>;
    const tls = loadTls(data?.["zoo.cfg"] ?? "", secret);
    const saslStep = data?.["zoo.cfg"].match(/^quorum\.auth\.\w+Sasl=true$/gmu)?.length ?? 0;
    const copyOf = /^lostUid=(.*)\ncopy=true$/mu.exec(data?.recovery ?? "")?.[1];
    const digest = hashText(data?.["zoo.cfg"] ?? "");
    const [, survivor, source] =
      /^survivor=(\d+)\n.*\nsource=(.*)$/mu.exec(data?.recovery ?? "") ?? [];
    const restore = { survivor: Number(survivor), source, verdict: data?.verdict };
    const atStart = { saslStep, hasExternalPort: /externalPort=/u.test(data?.["zoo.cfg"] ?? "") };
    const name = `${ensemble}-member-tenants`;
    const file = this.#server.get("secrets", name)?.["data"]?.["tenants.cfg"] as string | undefined;
    const tenancy = file === undefined ? undefined : parseTenancy(atob(file), name);
    const mounted = tenancy?.tenants.map((one) => {
      return findCopy(tenancy.copies, one) ? { ...one, isCopy: true } : one;
    });
    const tenants = secretNames.includes(name) ? (mounted ?? null) : undefined;
    const operatorDigests = data?.["zoo.cfg"].match(/(?<=operatorDigest=).*/giu) ?? [];
    const live = { tls, digest, tenants, operatorDigests };
    return { ensembleUid: uid, founders, copyOf, ...live, ...atStart, ...restore };
  }
}
