/**
 * The ConfigMap that pods mount. `ensemble member` creates the configuration of its server from it:
 *
 *     zoo.cfg   the settings of all members, without a list of members
 *     members   the `server.N=…` lines of all members, by which a member finds the others if it is
 *               new or has lost its volume. A list on the volume is newer, and takes precedence.
 *     imported  only from an import until its old servers are gone: their lines. They may follow
 *               the members without being in the membership.
 *     founders  only while the ensemble forms: the ids of the members that may form it
 *     verdict   the URL at which founders ask a bootstrap restore whether its store is still empty
 *     recovery  only after a recovery, a restore or a copy: how to treat volumes from before
 *     staging   only before the switch of a restore: the data that voters get onto their volumes
 *     switch    only during that switch: the voters take this data
 *     mutual    only while restored data must be fetched with TLS: the domain of the members
 */
import { hashText } from "../../base/index.ts";
import { TENANTS_KEY } from "../../config/keys/index.ts";
import type { Ensemble } from "../api/ensemble.ts";
import { loginSettings } from "../login-settings.ts";
import {
  withMetrics,
  mergeSettings,
  renderSettings,
  withoutLiveSettings,
  type Settings,
} from "../member-settings.ts";
import { MEMBER_PORTS, buildChild, type KubeObject, type Owner } from "./child.ts";
import { NOT_EXTERNAL, externalSettings, type ExternalState } from "./external.ts";
import {
  memberHost,
  membersDomain,
  presentIds,
  serverLine,
  type MemberRole,
} from "./member-names.ts";
import { formatRecoveryOrder, formatStagingOrder, formatSwitchOrder } from "./member-orders.ts";
import type { RecoveryOrder, StagingOrder } from "./member-orders.ts";
import { DATA_FOLDER, LOG_FOLDER } from "./pod-template.ts";
import { TENANTS_FILE } from "./tenancy.ts";
import { dialsTls, tlsSettings } from "./tls.ts";

/** The identities that members must know: their ensemble's and its operator's. */
export interface EnsembleIdentity {
  /** `status.ensembleUid`: the identity that every volume must have. */
  readonly ensembleUid: string;
  /** The hash by which servers recognise the operator: `ensemble.operatorDigest`. */
  readonly operatorDigest: string;
  /** The next or the previous one, during a rotation. */
  readonly secondDigest?: string | undefined;
  /** It stands for both in `restartHash`, so no rotation restarts a pod. @default operatorDigest */
  readonly firstDigest?: string;
}

export interface MemberSettings {
  /** The text of a `zoo.cfg` that lists no members. */
  readonly text: string;
  /** The hash of the text. Members report the hash of the settings that they have received. */
  readonly digest: string;
  /** The hash of the settings that need a restart. Pods with another hash must be replaced. */
  readonly restartHash: string;
}

/** Renders the settings. Their order in the spec makes no difference. */
export function renderMemberSettings(
  ensemble: Ensemble,
  { ensembleUid, operatorDigest, secondDigest, firstDigest = operatorDigest }: EnsembleIdentity,
  external: ExternalState = NOT_EXTERNAL,
): MemberSettings {
  const { config, storage } = ensemble.spec;
  const hosts = presentIds(ensemble).map((id) => memberHost(ensemble, id));
  const everywhere = "0.0.0.0";
  const settings = mergeSettings(withMetrics(config), {
    "admin.enableServer": "true",
    "admin.serverAddress": everywhere,
    "admin.serverPort": String(MEMBER_PORTS.admin),
    dataDir: DATA_FOLDER,
    ...(storage.logVolume === undefined ? {} : { dataLogDir: LOG_FOLDER }),
    "ensemble.bootstrap": "explicit",
    "ensemble.id": ensembleUid,
    "ensemble.operatorDigest": firstDigest,
    "metricsProvider.httpHost": everywhere,
    "metricsProvider.httpPort": String(MEMBER_PORTS.metrics),
    // A pod's own name may not resolve yet when its server starts.
    quorumListenOnAllIPs: "true",
    reconfigEnabled: "true",
    standaloneEnabled: "false",
    ...tlsSettings(ensemble),
    ...externalSettings(ensemble, external),
    ...(ensemble.spec.tenancy && { [TENANTS_KEY]: TENANTS_FILE }),
    ...loginSettings(config, ensemble.status?.quorumSaslStep ?? 0, hosts),
  });
  const text = formatSettings({
    ...settings,
    "ensemble.operatorDigest": operatorDigest,
    ...(secondDigest !== undefined && { "ensemble.secondOperatorDigest": secondDigest }),
  });
  const restartHash = hashText(withoutLiveSettings(formatSettings(settings)));
  return { text, digest: hashText(text), restartHash };
}

function formatSettings(settings: Settings): string {
  const lines = renderSettings(settings).sort();
  return ["# Made by the operator from spec.config.", ...lines, ""].join("\n");
}

/** The input for the ConfigMap. */
export interface ConfigMapOptions {
  readonly settings: MemberSettings;
  /**
   * Roles by id. These are the roles in the committed membership, and `observer` for members that
   * are not in it yet. While the ensemble forms, the founders are participants.
   */
  readonly members: ReadonlyMap<number, MemberRole>;
  /** The port at which members listen for clients. @default `CLIENT_PORT` */
  readonly clientPort?: number;
  /** Lines of another ensemble's servers, which are members too while it is imported. */
  readonly importedLines: readonly string[];
  /** Lines of imported servers that may follow, as members or not. @default none */
  readonly expectedLines?: readonly string[];
  /** Members that may form the ensemble with an empty volume; null unless it is forming. */
  readonly founders: readonly number[] | null;
  /** Null if the ensemble was never recovered. */
  readonly recovery: RecoveryOrder | null;
  /** @default null, for no data to stage */
  readonly staging?: StagingOrder | null;
  /** During the switch to staged data: the highest epoch before it. */
  readonly switchEpoch?: number | undefined;
  /** The URL at which founders ask whether the store is still empty. @default they do not ask */
  readonly verdict?: string | null | undefined;
}

export function buildConfigMap(
  owner: Owner,
  options: ConfigMapOptions,
): KubeObject & { readonly data: Readonly<Record<string, string>> } {
  const { ensemble } = owner;
  const { settings, members, clientPort, importedLines, founders, recovery } = options;
  const { expectedLines = [], staging = null, switchEpoch, verdict } = options;
  const isFetching = staging !== null || recovery?.survivor?.source !== undefined;
  const lines = [...members]
    .sort(([left], [right]) => left - right)
    .map(([id, role]) => `${serverLine(ensemble, id, role, clientPort)}\n`);
  return buildChild(owner, {
    apiVersion: "v1",
    kind: "ConfigMap",
    name: configMapName(ensemble),
    content: {
      data: {
        "zoo.cfg": settings.text,
        members: [...importedLines.map((line) => `${line}\n`), ...lines].join(""),
        ...(expectedLines.length > 0 && { imported: `${expectedLines.join("\n")}\n` }),
        ...(founders === null ? {} : { founders: founders.join(",") }),
        ...(verdict && { verdict }),
        ...(recovery === null ? {} : { recovery: formatRecoveryOrder(recovery) }),
        ...(staging === null ? {} : { staging: formatStagingOrder(staging) }),
        ...(isFetching && dialsTls(ensemble) && { mutual: membersDomain(ensemble) }),
        ...(switchEpoch === undefined ? {} : { switch: formatSwitchOrder(switchEpoch) }),
      },
    },
  });
}

/** Returns the name of the ConfigMap, for pods to mount it. */
export function configMapName({ metadata }: Ensemble): string {
  return `${metadata.name}-config`;
}
