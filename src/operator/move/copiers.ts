/** Starts, asks and deletes the copiers of moves. Moves are rare, so nothing here is cached. */
import * as v from "valibot";
import { messageOf } from "../../base/index.ts";
import { JOB, KubeError, NETWORK_POLICY, POD, SECRET } from "../../kube/index.ts";
import { containerOf, statusOf, unscheduledOf } from "../../kube/index.ts";
import type { KubeClient, KubeObject, Manifest, ResourceType, WorkRun } from "../../kube/index.ts";
import { askPod, lostNodeOf } from "../backup/backup-pods.ts";
import { refusalOfJob } from "../backup/pod-refusals.ts";
import type { Installation } from "../desired/network-policy.ts";
import { isOwnedBy } from "../objects/child-writer.ts";
import { FreshReader, INSTANCE_LABEL, isBeingDeleted } from "../objects/cluster-reader.ts";
import { commandErrorOf, findMountFailure } from "../objects/pod-failures.ts";
import type { Claim } from "../objects/tenant-claims.ts";
import { COPIER_CONTAINER, MOVES_LABEL, copierFiles, copierName } from "./copier-objects.ts";
import { buildCopierJob, buildCopierPolicy, buildCopierSecret } from "./copier-objects.ts";
import { tokenOf, type CopierOptions } from "./copier-objects.ts";
import type { CopierFacts } from "./move-facts.ts";

const COPIER_REPORT = v.object({
  state: v.picklist(["behind", "caughtUp", "verified"]),
  detail: v.optional(v.string()),
  awaitsSessions: v.optional(v.boolean()),
  isBlocked: v.optional(v.boolean()),
});

/** A copier listens only some time after its container has started. */
const LISTEN_MS = 30_000;

export interface CopiersOptions {
  readonly client: KubeClient;
  readonly timers: { wallMs(): number };
  /** The operator's own. */
  readonly image: string;
  readonly installation: Installation;
  /** @default over HTTP */
  readonly ask?: typeof askPod | undefined;
}

export class Copiers {
  readonly #options: CopiersOptions;

  constructor(options: CopiersOptions) {
    this.#options = options;
  }

  /** Deletes the claim's Jobs but that of this attempt, and returns that one. */
  async keepOnly(claim: Claim, attempt: string | undefined): Promise<KubeObject | undefined> {
    const { client } = this.#options;
    const { uid } = claim.object.metadata;
    const selection = { namespace: claim.namespace, labelSelector: `${MOVES_LABEL}=${uid}` };
    const jobs = (await client.list(JOB, selection)).objects.filter((one) => isOwnedBy(one, uid));
    const kept = jobs.find(({ metadata }) => metadata.name === copierName(claim, attempt ?? ""));
    for (const { metadata } of jobs.filter((job) => job !== kept && !isBeingDeleted(job)))
      await client.delete(JOB, metadata, { uid: metadata.uid, propagation: "Background" });
    return kept;
  }

  /** Creates what is missing. The pod waits for the Secret, so that is the last. */
  async start(options: CopierOptions, password: string, known?: KubeObject): Promise<void> {
    const { client, image, installation } = this.#options;
    const job = known ?? (await client.create(JOB, buildCopierJob(options, image)));
    await this.#create(NETWORK_POLICY, buildCopierPolicy(job, options, installation.namespace));
    await this.#create(SECRET, buildCopierSecret(job, copierFiles(options, password)));
  }

  /** @param request - `finish` ends the copying for good, if both sides are equal. */
  async observe(
    job: KubeObject,
    options: CopierOptions,
    request: "status" | "finish",
    run: WorkRun,
  ): Promise<CopierFacts> {
    const { client, timers, ask = askPod } = this.#options;
    const { namespace = "", name } = job.metadata;
    const labelSelector = `${INSTANCE_LABEL}=${name}`;
    const { objects: pods } = await client.list(POD, { namespace, labelSelector });
    const failure = findFailure(job, pods);
    if (failure !== undefined) return { exists: true, failure };
    const [pod] = pods;
    const running = containerOf(statusOf(pod), COPIER_CONTAINER)?.state?.running;
    if (running === undefined) return this.#explainWait(job, pod);
    try {
      const answer = await run.waitFor(ask(pod, `/${tokenOf(options)}/${request}`));
      return { exists: true, report: v.parse(COPIER_REPORT, answer) };
    } catch (error) {
      if (timers.wallMs() - Date.parse(running.startedAt ?? "") < LISTEN_MS)
        return { exists: true };
      return { exists: true, problem: `The copier does not answer: ${messageOf(error)}` };
    }
  }

  async #explainWait(job: KubeObject, pod: KubeObject | undefined): Promise<CopierFacts> {
    const { client, timers } = this.#options;
    const { namespace = "", name } = job.metadata;
    const secret = await new FreshReader(client).get(SECRET, { namespace, name });
    const refusal =
      pod === undefined
        ? await refusalOfJob(client, job)
        : (containerOf(statusOf(pod), COPIER_CONTAINER)?.state?.waiting?.message ??
          (await findMountFailure(client, pod, timers.wallMs())));
    // An autoscaler may yet add a node.
    const problem = refusal ?? (pod && unscheduledOf(pod)?.message);
    const lacksSecret = secret === undefined;
    return { exists: true, lacksSecret, problem, isRefused: refusal !== null };
  }

  async #create(type: ResourceType, manifest: Manifest): Promise<void> {
    await this.#options.client.create(type, manifest).catch((error: unknown) => {
      if (!(error instanceof KubeError) || error.code !== "ALREADY_EXISTS") throw error;
    });
  }
}

function findFailure(job: KubeObject, pods: readonly KubeObject[]): string | undefined {
  const [pod, second] = pods;
  if (second !== undefined) return "Kubernetes has started the copier twice";
  const lost = lostNodeOf(pod);
  if (lost !== null) return `The copier's node ${lost} is lost`;
  const ended = containerOf(statusOf(pod), COPIER_CONTAINER)?.state?.terminated;
  if (ended?.reason === "OOMKilled") return "The copier ran out of memory";
  if (ended !== undefined)
    return commandErrorOf(ended.message) ?? `The copier exited with code ${ended.exitCode}`;
  const { failed = 0 } = (job["status"] ?? {}) as { readonly failed?: number };
  const isGoing = [job, ...pods].some(isBeingDeleted);
  return failed > 0 || isGoing ? "The copier's pod was deleted or evicted" : undefined;
}
