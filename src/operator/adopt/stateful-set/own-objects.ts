/** The objects that a migration creates. */
import { createHash, randomBytes } from "node:crypto";
import { nameOf, type KubeObject, type Manifest } from "../../../kube/index.ts";
import { API_VERSION, ENSEMBLE_KIND } from "../../api/ensemble.ts";
import { readFields } from "../../api/parse-ensemble.ts";
import { aliasNames } from "../../desired/aliases.ts";
import { OPERATOR_LABELS } from "../../desired/child.ts";
import { operatorPeer, rule } from "../../desired/network-policy.ts";
import { secretEntry } from "../../inspect/reach-members.ts";
import type { Migration } from "./migration-record.ts";
import type { Variable } from "./old-objects.ts";

/** Annotation of the Ensemble: the uid of the StatefulSet that it takes over. */
export const ADOPTS = "ensemble.dev/adopts";

const USER = "ensemble-import";

export interface EnsembleState {
  readonly isDeleted: boolean;
  /** Whether the members are voters, or may be promoted at any time. */
  readonly takesOver: boolean;
  /** Whether the members have the old servers' data, and serve it alone. */
  readonly hasTakenOver: boolean;
  readonly isReady: boolean;
  /** Of the condition `Imported`; null until the operator has set it. */
  readonly reason: string | null;
  readonly message: string;
  /** The Services that it will have besides its own. */
  readonly aliases: readonly string[];
}

export function manifestOf(set: KubeObject, { name, spec }: Migration): Manifest {
  const { namespace = "", uid } = set.metadata;
  const metadata = { name, namespace, annotations: { [ADOPTS]: uid } };
  return { apiVersion: API_VERSION, kind: ENSEMBLE_KIND, metadata, spec };
}

export function readEnsembleState(object: KubeObject): EnsembleState {
  const { spec, status } = readFields(object, object.metadata.name);
  const conditions = status?.conditions ?? [];
  const imported = conditions.find(({ type }) => type === "Imported");
  const problem = conditions.find(
    ({ type, status: value }) => ["Stalled", "Degraded"].includes(type) && value === "True",
  );
  const isOnItsOwn = status?.phase !== undefined && status.phase !== "Importing";
  return {
    isDeleted: object.metadata["deletionTimestamp"] !== undefined,
    takesOver: isOnItsOwn || spec.bootstrap.import?.takeOver !== false,
    hasTakenOver: imported?.reason === "OldServersMayGo",
    isReady: conditions.some(({ type, status: value }) => type === "Ready" && value === "True"),
    reason: imported?.reason ?? null,
    message: [imported?.message ?? [], problem?.message ?? []].flat().join(". "),
    aliases: aliasNames(spec.service),
  };
}

/** Whether an object is a claim that a member of the Ensemble `name` would mount. */
export function isClaimOf(name: string, { kind, metadata }: KubeObject): boolean {
  const set = /^(?:data|log)-(.*)-\d+$/u.exec(metadata.name)?.[1];
  return kind === "PersistentVolumeClaim" && (set === name || set === `${name}-observers`);
}

/** Returns the name of the NetworkPolicy that lets members reach the old servers. */
export function toOldName(ensemble: string): string {
  return `${ensemble}-to-old`;
}

export function loginName({ name }: Migration): string {
  return `${name}-import`;
}

/** Returns the migration's temporary objects. They are garbage-collected with the Ensemble. */
export function buildHelpers(ensemble: KubeObject, move: Migration): Manifest[] {
  const { apiVersion, kind, metadata } = ensemble;
  const ownerReferences = [{ apiVersion, kind, name: metadata.name, uid: metadata.uid }];
  const named = (name: string) => ({ name, namespace: metadata.namespace ?? "", ownerReferences });
  const policies = Object.entries(move.policies).flatMap(([name, planned]) => {
    const isToOld = name === toOldName(move.name);
    const spec = isToOld ? withOperator(planned, ensemble, move.clientPort) : planned;
    const kind = { apiVersion: "networking.k8s.io/v1", kind: "NetworkPolicy" };
    return spec === null ? [] : { ...kind, metadata: named(name), spec };
  });
  if (move.variables.length === 0) return policies;
  const stringData = { username: USER, password: randomBytes(24).toString("hex") };
  const login = { apiVersion: "v1", kind: "Secret", metadata: named(loginName(move)), stringData };
  return [...policies, login];
}

/** Admits the operator to the old servers. Null until the status says where it runs. */
function withOperator(policy: object, ensemble: KubeObject, clientPort: number): object | null {
  const { ingress } = policy as { readonly ingress?: readonly object[] };
  if (ingress === undefined) return policy;
  const { status } = readFields(ensemble, ensemble.metadata.name);
  if (status === null) return null;
  // Only its lease tells its namespace.
  const { namespace } = nameOf(status.operator ?? "");
  const anywhere = { namespaceSelector: {}, podSelector: { matchLabels: OPERATOR_LABELS } };
  const peer = namespace ? operatorPeer(namespace) : anywhere;
  return { ...policy, ingress: [...ingress, rule([clientPort], [peer])] };
}

/** Returns the variables for the old servers, with the digest of the login in `secret`. */
export function withLogin(variables: readonly Variable[], secret: KubeObject): Variable[] {
  const user = secretEntry(secret, "username");
  const hash = createHash("sha1").update(`${user}:${secretEntry(secret, "password")}`);
  const digest = `${user}:${hash.digest("base64")}`;
  return variables.map(({ name, value = "" }, index) => {
    return { name, value: index === variables.length - 1 ? `${value}${digest}` : value };
  });
}
