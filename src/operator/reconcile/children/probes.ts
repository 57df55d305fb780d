/** Creates and reads the scheduling probes for members. They are rare, so they are not watched. */
import {
  JOB,
  POD,
  containerOf,
  podSpecOf,
  statusOf,
  templateOf,
  unscheduledOf,
} from "../../../kube/index.ts";
import type { KubeClient, KubeObject, Manifest } from "../../../kube/index.ts";
import type { PodAdditions } from "../../api/pod-additions.ts";
import { SCHEDULED_LABEL } from "../../desired/child.ts";
import { podName } from "../../desired/member-names.ts";
import { present } from "../../desired/pod.ts";
import { MEMBER_CONTAINER } from "../../desired/pod-template.ts";
import { QUESTION, buildProbeJob, probeName, type ProbeOptions } from "../../desired/probe-job.ts";
import { deleteChild, isOurs, isOwnedBy, putChild } from "../../objects/child-writer.ts";
import type { WriterTools } from "../../objects/child-writer.ts";
import { INSTANCE_LABEL, annotationsOf, labelsOf } from "../../objects/cluster-reader.ts";
import { readEvents } from "../../objects/pod-failures.ts";
import type { ObservedProbe } from "../../plan/ensemble-observed.ts";
import { componentOf } from "../../plan/ensemble-view.ts";
import type { Probing } from "../../plan/capacity.ts";
import { imageOf } from "./desired-children.ts";
import type { LiveChildren, Subject, WithPods } from "./live-children.ts";

/** Returns undefined if a member has no probe. */
export async function readProbe(
  client: KubeClient,
  subject: WithPods,
  sid: number,
): Promise<ObservedProbe | undefined> {
  const job = await findJob(client, subject, sid);
  if (job === undefined) return undefined;
  const { namespace = "", name, uid } = job.metadata;
  const pods = await client.list(POD, { namespace, labelSelector: `${INSTANCE_LABEL}=${name}` });
  const pod = pods.objects.find((one) => isOwnedBy(one, uid));
  const { terminated, waiting } = containerOf(statusOf(pod), MEMBER_CONTAINER)?.state ?? {};
  const fields = `reason=FailedCreate,involvedObject.uid=${uid}`;
  const refusal = pod ? undefined : (await readEvents(client, namespace, fields))[0];
  const asked = annotationsOf(job)[QUESTION] ?? "";
  const prefix = premisesOf(subject);
  return {
    question: asked.startsWith(prefix) ? asked.slice(prefix.length) : "",
    hasRun: terminated?.exitCode === 0,
    problem: (unscheduledOf(pod) ?? waiting ?? refusal)?.message ?? null,
  };
}

/** Creates a probe in place of an earlier one. */
export async function placeProbe(
  subject: WithPods & { readonly live: LiveChildren },
  probing: Probing,
  tools: WriterTools,
) {
  await deleteProbe(subject, probing.sid, tools);
  // Without a valid spec, the member's next pod comes from the StatefulSet as it is.
  const set = subject.rejection?.allowsOnlyRepairs && subject.live.sets[componentOf(probing.sid)];
  const { affinity, nodeSelector, topologySpreadConstraints }: Record<string, unknown> = {
    ...(set && podSpecOf(templateOf(set))),
  };
  const live = set && { placement: present({ affinity, nodeSelector, topologySpreadConstraints }) };
  await putChild(buildProbe(subject, { ...probing, ...live }), undefined, tools);
}

export function buildProbe(
  subject: WithPods,
  probing: Omit<Probing, "kind"> & Pick<ProbeOptions, "placement">,
  additions?: PodAdditions,
): Manifest {
  const { ensemble, object, defaultImage } = subject;
  const { sid, question } = probing;
  const job: object = buildProbeJob(
    { ensemble, uid: object.metadata.uid },
    {
      ...probing,
      additions,
      question: premisesOf(subject) + question,
      pod: podName(ensemble, sid),
      scheduled: scheduledOf(subject),
      apartFrom: probing.apartFrom.map((other) => podName(ensemble, other)),
      component: componentOf(sid) === "members" ? "member" : "observer",
      image: imageOf(ensemble, defaultImage),
    },
  );
  return job as Manifest;
}

export async function deleteProbe(subject: Subject, sid: number, tools: WriterTools) {
  const job = await findJob(tools.client, subject, sid);
  if (job !== undefined) await deleteChild(job, tools);
}

async function findJob(
  client: KubeClient,
  { ensemble, object }: Subject,
  sid: number,
): Promise<KubeObject | undefined> {
  const { namespace } = ensemble.metadata;
  const fieldSelector = `metadata.name=${probeName(podName(ensemble, sid))}`;
  const { objects } = await client.list(JOB, { namespace, fieldSelector });
  return objects.find((job) => isOurs(job, { ensemble, uid: object.metadata.uid }));
}

function scheduledOf({ pods }: WithPods): string[] {
  const labelled = [...pods.values()].filter((pod) => SCHEDULED_LABEL in labelsOf(pod.metadata));
  return labelled.map(({ metadata }) => metadata.name).sort();
}

/** An answer holds only for the spec and the labels that its probe was built from. */
function premisesOf(subject: WithPods): string {
  return `${String(subject.object.metadata["generation"])} ${scheduledOf(subject).join()} `;
}
