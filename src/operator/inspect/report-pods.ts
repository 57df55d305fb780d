/** Reads the logs of pods, and the metrics and states of members, for a report. */
import { EnsembleError } from "../../base/index.ts";
import { POD, statusOf, type KubeObject } from "../../kube/index.ts";
import { readLog, type UnavailableList } from "../../kube/user/index.ts";
import { readAnswer } from "../../system/index.ts";
import { BACKUP_CONTAINER } from "../desired/backup-pods.ts";
import { MEMBER_PORTS } from "../desired/child.ts";
import { MEMBER_CONTAINER } from "../desired/pod-template.ts";
import type { ClusterEnsemble } from "./find-ensemble.ts";
import { listMemberPods } from "./member-pods.ts";
import type { MemberPorts } from "./reach-members.ts";

export type ReportFile = readonly [name: string, text: string];

const OWN_CONTAINERS = [MEMBER_CONTAINER, BACKUP_CONTAINER, "operator"];
const LINES_MAX = 50_000;
const REQUEST_TIMEOUT_MS = 10_000;

/** A member's HTTP endpoints. None of them returns znode data. */
const PAGES = [
  ["metrics.txt", MEMBER_PORTS.metrics, "/metrics"],
  ["state.json", MEMBER_PORTS.admin, "/commands/member_state"],
  ["readiness.json", MEMBER_PORTS.admin, "/readyz"],
] as const;

/** Returns the log of each pod's own container, and of its run before the last restart. */
export async function readLogs(
  { cluster }: ClusterEnsemble,
  objects: readonly KubeObject[],
  sinceMs: number,
  unavailable: UnavailableList,
): Promise<ReportFile[]> {
  const sinceSeconds = Math.max(1, Math.ceil(sinceMs / 1000));
  const read = async (
    { metadata }: KubeObject,
    container: string,
    previous: boolean,
  ): Promise<ReportFile> => {
    const query = { container, previous, sinceSeconds, tailLines: LINES_MAX, timestamps: true };
    const place = cluster.in(metadata.namespace ?? cluster.namespace);
    let text = "";
    for await (const line of readLog(place, metadata.name, query)) text += `${line}\n`;
    return [`logs/${metadata.name}${previous ? ".previous" : ""}.log`, text];
  };
  const reads = objects
    .filter(({ kind }) => kind === POD.kind)
    .flatMap((pod) => {
      const { containerStatuses = [] } = statusOf(pod);
      // Skip injected sidecars, whose logs may contain secrets.
      const own = containerStatuses.find(({ name }) => OWN_CONTAINERS.includes(name));
      const hasRun = (own?.state?.running ?? own?.state?.terminated) !== undefined;
      const hasRunBefore = own?.lastState?.terminated !== undefined;
      if (own === undefined || (!hasRun && !hasRunBefore)) {
        unavailable.add(`${pod.metadata.name} has no log, because it has not started`);
        return [];
      }
      return [
        ...(hasRun ? [read(pod, own.name, false)] : []),
        ...(hasRunBefore ? [read(pod, own.name, true)] : []),
      ];
    });
  return (await Promise.all(reads.map((one) => unavailable.try(one)))).filter(
    (file) => file !== null,
  );
}

/** Returns the pages of each member that runs. @throws EnsembleError if none can be reached. */
export async function readPages(
  target: ClusterEnsemble,
  ports: MemberPorts,
  unavailable: UnavailableList,
): Promise<ReportFile[]> {
  const pods = (await listMemberPods(target)).filter(({ isRunning }) => isRunning);
  await ports.reach(pods);
  const reads = pods.flatMap(({ name }) =>
    PAGES.map(async ([file, port, path]): Promise<ReportFile> => {
      const url = `http://127.0.0.1:${await ports.open(name, port)}${path}`;
      try {
        const signal = AbortSignal.timeout(REQUEST_TIMEOUT_MS);
        const { body } = await fetch(url, { signal, redirect: "error" });
        return [`members/${name}/${file}`, await readAnswer(body)];
      } catch (cause) {
        throw new EnsembleError("notServing", `${name} did not respond at ${path}`, { cause });
      }
    }),
  );
  return (await Promise.all(reads.map((one) => unavailable.try(one)))).filter(
    (file) => file !== null,
  );
}
