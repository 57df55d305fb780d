/**
 * Isolates a copy from its source. A copied namespace or volume still names the source's hosts, and
 * a member that dialled them could join that quorum. So a member starts only if its settings and
 * its volume name its own ensemble. The operator can tell it to convert the volume for the copy
 * (`src/operator/plan/copy.ts`).
 */
import { writeFile } from "node:fs/promises";
import path from "node:path";
import { ConfigError } from "../../config/index.ts";
import { Folder, StorageError, VERSION_FOLDER, nodeFiles } from "../../storage/index.ts";
import {
  SESSION_KEY_NAME,
  peekFolders,
  peekVolume,
  saveActiveConfig,
  saveVolumeRecord,
} from "../../storage/index.ts";
import { formatQuorumConfig, makeQuorumConfig, makeZxid, plainVolume } from "../../wire/index.ts";
import type { QuorumConfig, ServerSpec } from "../../wire/index.ts";
import { ensembleOfHost, otherHomeOf, podName } from "../desired/member-names.ts";
import { formatCopyReport } from "../desired/member-orders.ts";
import {
  TEXT_BYTES_MAX,
  openMounted,
  parseMembers,
  readMembers,
  type MountedSettings,
} from "./mounted.ts";

/** Kubernetes shows the content of this file in the status of the pod. */
const TERMINATION_LOG = "/dev/termination-log";

/**
 * The membership of a copy must be newer than any in the logs, which name the source's hosts. All
 * volumes skip the same number of epochs, so the newest membership stays the newest.
 */
const EPOCHS_SKIPPED = 500_000;

/**
 * Returns the `namespace/name` of the member's own ensemble; null outside Kubernetes. The kubelet
 * writes the pod's full name into `hostsFile`, which no copy brings along.
 *
 * @throws ConfigError when the settings were written for another ensemble.
 */
export async function findHome(
  configFolder: string,
  { id, pod }: { readonly id: number; readonly pod: string },
  hostsFile = "/etc/hosts",
): Promise<string | null> {
  const mounted = openMounted(configFolder);
  const own = (await readMembers(mounted)).servers.get(BigInt(id));
  const listed = otherHomeOf(hostsOf(own === undefined ? [] : [own]), null);
  const folder = new Folder(nodeFiles, path.dirname(hostsFile));
  // Outside a pod, the file may be unreadable or very large.
  const text = await folder.readText(path.basename(hostsFile), TEXT_BYTES_MAX).catch(() => null);
  const hosts = text?.split(/\s+/u) ?? [];
  const names = hosts.filter((host) => host.startsWith(`${pod}.`));
  const [home = null] = names.flatMap((host) => otherHomeOf([host], null) ?? []);
  if (listed === null || home === null || listed === home) return home ?? listed;
  const expected = `the members of Ensemble ${home}: its operator has not written them yet`;
  throw new ConfigError({ file: mounted.fileOf("members"), expected, found: listed });
}

/**
 * Checks the members that are stored on a volume. The member's own line decides, because the others
 * may be imported servers.
 *
 * @throws StorageError `wrong-ensemble` when the volume was made for another ensemble than `home`.
 */
export async function refuseCopy(
  folders: Pick<MountedSettings, "dataDir">,
  { stored, listed }: Readonly<Record<"stored" | "listed", QuorumConfig>>,
  { id, home }: { readonly id: number; readonly home: string },
): Promise<void> {
  const own = stored.servers.get(BigInt(id));
  const hosts = hostsOf(own === undefined ? [...stored.servers.values()] : [own]);
  const allowed = hostsOf([...listed.servers.values()]);
  const ensemble = hosts.some((host) => allowed.includes(host)) ? null : otherHomeOf(hosts, home);
  if (ensemble === null) return;
  const ensembleUid = (await peekVolume(folders))?.ensembleId ?? "unnamed";
  const report = formatCopyReport({ ensemble, ensembleUid });
  // The file exists only in a pod.
  await writeFile(TERMINATION_LOG, report, { flag: "r+" }).catch(() => null);
  const problem = `${report}, and this is ${home}; see 'ensemble docs kubernetes/copies'`;
  const file = folders.dataDir;
  throw new StorageError("wrong-ensemble", `Cannot use '${file}'. ${problem}`, { file });
}

/**
 * Makes a copied volume that of member `id`. The data and the roles of the members stay, so a
 * quorum has all that a majority of the copies has. Saving the new identity marks this as done.
 */
export async function takeCopy(
  mounted: Folder,
  id: number,
  settings: MountedSettings,
): Promise<void> {
  const folder = new Folder(nodeFiles, path.resolve(settings.dataDir, VERSION_FOLDER));
  const { activeConfig } = await peekFolders(settings);
  if (activeConfig !== null) {
    const stored = parseMembers(activeConfig, folder.fileOf("activeConfig"));
    const listed = await readMembers(mounted);
    const own = listed.servers.get(BigInt(id));
    if (own === undefined) {
      const expected = `a line server.${id} for this member`;
      throw new ConfigError({ file: mounted.fileOf("members"), expected });
    }
    const servers = [...stored.servers.values()].map(({ sid, role }) => {
      return { ...(listed.servers.get(sid) ?? siblingSpec(own, sid)), role };
    });
    // An earlier start may have come this far.
    if (hostsOf(servers).join() !== hostsOf([...stored.servers.values()]).join()) {
      const version = stored.version + makeZxid(EPOCHS_SKIPPED, 0);
      await saveActiveConfig(folder, formatQuorumConfig(makeQuorumConfig({ servers, version })));
    }
  }
  // It would resume the source's sessions. The copy's first leader generates another.
  await folder.removeInOrder([SESSION_KEY_NAME]);
  // The copy's first leader starts a new history. A volume that was copied later than the others
  // may be ahead of that leader, and discards the extra transactions.
  const { isIncomplete, cause = "lost" } = (await peekVolume(settings)) ?? plainVolume;
  const identity = { ensembleId: settings.ensembleId, isIdSettled: true };
  await saveVolumeRecord(folder, { ...identity, isIncomplete, cause, givesWay: true });
}

/** Returns the line of a member whose volume was not copied. Its pod may come later. */
function siblingSpec(own: ServerSpec, sid: bigint): ServerSpec {
  const addresses = own.addresses.map((address) => {
    const metadata = ensembleOfHost(address.host);
    const pod = metadata === null ? `member-${sid}` : podName({ metadata }, Number(sid));
    return { ...address, host: address.host.replace(/^[^.]+/u, pod) };
  });
  return { ...own, sid, addresses };
}

function hostsOf(servers: readonly ServerSpec[]): string[] {
  return servers.flatMap(({ addresses }) => addresses.map(({ host }) => host));
}
