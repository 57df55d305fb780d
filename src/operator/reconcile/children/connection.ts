/**
 * The connection strings in the status and in a ConfigMap. They list the members, because a Service
 * keeps the pod of a dead node for longer than most sessions last.
 */
import type { Manifest } from "../../../kube/index.ts";
import type { Ensemble } from "../../api/index.ts";
import type { EnsembleStatus } from "../../api/status-schema.ts";
import { coversHost } from "../../certificates/stores.ts";
import { NOT_IN_BACKUPS, buildChild, type Owner } from "../../desired/child.ts";
import { externalAddress, type ExternalState } from "../../desired/external.ts";
import { memberHost, memberIdOfHost } from "../../desired/member-names.ts";
import { dialsTls, requiredHost } from "../../desired/tls.ts";
import type { TlsSecrets } from "../../certificates/read-secrets.ts";
import type { Membership } from "../../plan/ensemble-observed.ts";
import { isCommitted, sidsOf } from "../../plan/ensemble-view.ts";
import { readRecord } from "../../plan/record.ts";

export type Connection = Pick<
  EnsembleStatus,
  "connectString" | "tlsConnectString" | "externalConnectString"
>;

/** A member is listed from when it has joined until it is scaled away, whether or not it serves. */
export function connectionOf(
  ensemble: Ensemble,
  committed: Membership | null,
  clientPort: number,
  { tlsSecrets, external }: { tlsSecrets: TlsSecrets | null; external: ExternalState },
): Connection {
  const { sizes, firstSid } = readRecord(ensemble);
  const { connectString: before = "", tlsConnectString: tlsBefore } = ensemble.status ?? {};
  // Only the ids are taken over: a restored status may have the names of another namespace.
  const listed = before.split(",").map(memberIdOfHost);
  const all = sidsOf(sizes, firstSid);
  const joined = all.filter(
    (id) => listed.includes(id) || (committed && isCommitted(committed, id)),
  );
  const ids = joined.length > 0 ? joined : all;
  const hosts = ids.map((id) => memberHost(ensemble, id));
  if (hosts.length === 0) return {};
  const connectString = hosts.map((host) => `${host}:${clientPort}`).join(",");
  const outside = ids.flatMap((id) => externalAddress(ensemble, id, external) ?? []).join(",");
  const isServed = external.isListening && outside !== "";
  const plain = { connectString, ...(isServed && { externalConnectString: outside }) };
  if (!dialsTls(ensemble)) return plain;
  // A user's certificate needs only the name of the Service.
  const own = tlsSecrets?.mounted?.client.chain[0];
  const areCovered = own ? hosts.every((host) => coversHost(own, host)) : tlsBefore === before;
  const service = `${requiredHost(ensemble, "client")}:${ensemble.spec.service.client.port}`;
  return { ...plain, tlsConnectString: areCovered ? connectString : service };
}

export function connectionName({ metadata }: Ensemble): string {
  return `${metadata.name}-connection`;
}

/** Its keys are for `envFrom`. Returns nothing before there are members. */
export function buildConnectionMap(owner: Owner, connection: Connection): Manifest[] {
  const { connectString, tlsConnectString: tls } = connection;
  const name = connectionName(owner.ensemble);
  const data = { ENSEMBLE_SERVER: connectString, ...(tls && { ENSEMBLE_TLS_SERVER: tls }) };
  const content = { data };
  const child = { apiVersion: "v1", kind: "ConfigMap", name, labels: NOT_IN_BACKUPS, content };
  const map: object = buildChild(owner, child);
  return connectString === undefined ? [] : [map as Manifest];
}
