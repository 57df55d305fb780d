/** Finds sidecars and init containers that would disturb a member, or get its private keys. */
import { SECRET } from "../kube/index.ts";
import type { Ensemble } from "./api/ensemble.ts";
import { addedContainers, type AddedContainer } from "./api/pod-additions.ts";
import { findAdditionProblems } from "./desired/addition-problems.ts";
import { CLIENT_PORT, MEMBER_PORTS } from "./desired/child.ts";
import { externalPorts } from "./desired/external.ts";
import {
  FILLING_CONTAINER,
  MEMBER_CONTAINER,
  RESERVED_IN_MEMBERS,
} from "./desired/pod-template.ts";
import { volumesOf } from "./desired/stateful-set.ts";
import { TENANTS_MOUNT, memberTenantsName } from "./desired/tenancy.ts";
import { memberTlsName, ownCaName } from "./desired/tls.ts";
import { observerPortOf, readSettings } from "./member-settings.ts";
import { referencesOf } from "./objects/added-sources.ts";

/** Returns what is wrong with all additions to members. Each sentence begins with its field. */
export function findPodProblems(ensemble: Ensemble): string[] {
  const { podTemplate, tenancy } = ensemble.spec;
  const folders = [...RESERVED_IN_MEMBERS.folders, ...(tenancy ? [TENANTS_MOUNT.mountPath] : [])];
  const problems = findAdditionProblems(podTemplate, { ...RESERVED_IN_MEMBERS, folders });
  return [...problems, ...findContainerProblems(ensemble)].map((one) => `spec.podTemplate.${one}`);
}

function findContainerProblems(ensemble: Ensemble): string[] {
  const added = addedContainers(ensemble.spec.podTemplate);
  const names = [...added.map(([, { name }]) => name), MEMBER_CONTAINER, FILLING_CONTAINER];
  return added.flatMap(([field, container], index) => {
    const { name, readinessProbe } = container;
    const taken = `.name: expected another name, because '${name}' is reserved or used twice`;
    const unready = "it would remove a serving member from its Services";
    return [
      ...(names.lastIndexOf(name) === index ? [] : [taken]),
      ...(readinessProbe ? [`.readinessProbe: expected none, because ${unready}`] : []),
      ...findPortProblems(container, ensemble),
      ...findAccessProblems(container, ensemble),
    ].map((problem) => field + problem);
  });
}

function findPortProblems({ ports = [] }: AddedContainer, ensemble: Ensemble): string[] {
  const { spec } = ensemble;
  const named = { client: CLIENT_PORT, ...MEMBER_PORTS, ...externalPorts(ensemble) };
  const own = Object.entries(named).flat();
  const secure = Number(readSettings(spec.config)["secureClientPort"]);
  const taken = [...own, secure, observerPortOf(spec.config)];
  return ports.flatMap((port, index) =>
    (["name", "containerPort"] as const)
      .filter((key) => taken.some((value) => value === port[key]))
      .map((key) => `.ports.${index}.${key}: expected another, because members use ${port[key]}`),
  );
}

function findAccessProblems(container: AddedContainer, ensemble: Ensemble): string[] {
  const { volumes = [] } = ensemble.spec.podTemplate;
  const own = Object.keys(volumesOf(ensemble));
  const mounts = (container.volumeMounts ?? []).flatMap(({ name, readOnly }, index) => {
    if (volumes.some((volume) => volume.name === name)) return [];
    const field = `.volumeMounts.${index}`;
    if (!own.includes(name))
      return `${field}.name: expected ${own.join(", ")} or one of volumes, found '${name}'`;
    return readOnly ? [] : `${field}.readOnly: expected true, as only the member may write ${name}`;
  });
  const contents = new Map([
    [memberTlsName(ensemble), "the operator's private keys"],
    [ownCaName(ensemble), "the operator's private keys"],
    [memberTenantsName(ensemble), "the passwords of all tenants"],
  ]);
  const keys = referencesOf(container, volumes)
    .filter(({ type, name }) => type === SECRET && contents.has(name))
    .map(({ name }) => `: expected no use of Secret ${name}, which has ${contents.get(name)}`);
  return [...mounts, ...keys];
}
