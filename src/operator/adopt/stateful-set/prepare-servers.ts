/**
 * Recognises the set-up of old servers, and chooses the variables with which they allow an import:
 * reconfiguration, a super user, and for a standalone server a quorum of one.
 */
import { posix } from "node:path";
import { podSpecOf, type KubeObject, type PodSpec } from "../../../kube/index.ts";
import { isYes } from "../../member-settings.ts";
import { ownersOf } from "../../objects/cluster-reader.ts";
import { finding, type Finding } from "../finding.ts";
import { PRAVEGA_KIND } from "./find-managers.ts";
import type { Variable } from "./old-objects.ts";
import type { OldProcess } from "./read-process.ts";

export interface Preparation {
  readonly setUp: string;
  /** Empty if the servers need no restart. */
  readonly variables: Variable[];
  readonly findings: Finding[];
}

const SUPER_FLAG = "-Dzookeeper.DigestAuthenticationProvider.superDigest=";

/** @param line - the `server.N` line that a standalone server gets; null for any other. */
export function prepareServers(
  set: KubeObject,
  { pod, process }: { readonly pod: KubeObject; readonly process: OldProcess },
  line: string | null,
): Preparation {
  const { settings, configFile, variables: present } = process;
  const isBitnami = configFile.startsWith("/opt/bitnami/");
  const isOfficial =
    !isBitnami && configFile === posix.join(present["ZOO_CONF_DIR"] ?? "", "zoo.cfg");
  const isPravega = ownersOf(set).some(({ kind }) => kind === PRAVEGA_KIND);
  const other = isPravega ? "the pravega operator's StatefulSet" : "a plain StatefulSet";
  const setUp = isBitnami ? "Bitnami's chart" : other;
  const isOpen = isYes(settings.get("reconfigEnabled")) && settings.get("skipACL") === "yes";
  if (isOpen && line === null) return { setUp, variables: [], findings: [] };
  const findings = findEphemeralData(pod, process);
  const volume = volumeOf(pod, process, configFile);
  const isWritten = (isBitnami || isOfficial) && (volume === null || "emptyDir" in volume);
  if (!isWritten || (isBitnami && line !== null && !process.takesAnyKey)) {
    const message = `No known environment variable enables reconfiguration in ${configFile}`;
    const fix =
      "Prepare them as in 'ensemble docs operate/migration', and give adopt their addresses.";
    findings.push(finding("blocks", "zoo.cfg", message, fix));
  }
  // Kubernetes would expand $(NAME) a second time.
  const extend = (name: string, ...words: string[]): Variable => {
    const value = [present[name]?.replaceAll("$", () => "$$"), ...words].join(" ").trim();
    return { name, value };
  };
  const alone = line === null ? [] : ["standaloneEnabled=false", "quorumListenOnAllIPs=true"];
  const keys = isBitnami
    ? ["ZOO_RECONFIG_ENABLED=yes", ...[...alone, line ?? []].flat().map(forBitnami)].map(split)
    : [
        extend("ZOO_CFG_EXTRA", "reconfigEnabled=true", ...alone),
        ...(line === null ? [] : [{ name: "ZOO_SERVERS", value: line }]),
      ];
  return { setUp, variables: [...keys, extend("SERVER_JVMFLAGS", SUPER_FLAG)], findings };
}

function forBitnami(line: string): string {
  return `ZOO_CFG_${line.replace(/^server\./u, "server_")}`;
}

function split(line: string): Variable {
  const at = line.indexOf("=");
  return { name: line.slice(0, at), value: line.slice(at + 1) };
}

/** Finds the directories with data that a new pod would not have. */
function findEphemeralData(pod: KubeObject, process: OldProcess): Finding[] {
  return ["dataDir", "dataLogDir"].flatMap((key) => {
    const folder = process.settings.get(key);
    if (folder === undefined) return [];
    if (volumeOf(pod, process, folder)?.persistentVolumeClaim !== undefined) return [];
    const message = `The servers must restart, and would lose ${folder}, which is not on a PVC`;
    return finding("blocks", key, message, "Copy the data with 'ensemble mirror' instead.");
  });
}

/** Returns the volume that has a file; null if the file is in the container. */
export function volumeOf(
  pod: KubeObject,
  { container }: OldProcess,
  file: string,
): NonNullable<PodSpec["volumes"]>[number] | null {
  const { containers, volumes = [] } = podSpecOf(pod);
  const [mount] = (containers.find(({ name }) => name === container)?.volumeMounts ?? [])
    .filter(({ mountPath }) => posix.join(file, "/").startsWith(posix.join(mountPath, "/")))
    .sort((a, b) => b.mountPath.length - a.mountPath.length);
  return volumes.find(({ name }) => name === mount?.name) ?? null;
}
