/** Finds data in places that a reboot, a cleaning job or a new container empties. */
import type { FolderReport } from "../../../admin/index.ts";
import { error, gap, given, optional, warning, type Check, type Outcome } from "../check.ts";
import { UnavailableFact, type ServerFacts, type Subject } from "../facts.ts";
import { isLoopbackOnly } from "../settings.ts";

type Folder = Pick<FolderReport, "path"> & { readonly key: string } & Partial<
    Pick<FolderReport, "mount">
  >;

const TEMPORARY = /^(\/private)?(\/tmp|\/var\/tmp|\/var\/folders)(?=\/|$)/u;
const EMPTY_DIR = "an emptyDir, which is deleted with the pod";
const NO_MOUNTS = new UnavailableFact(
  "the system does not list its mounts",
  "check the directory with df",
);

export const dataInTmp: Check = {
  name: "data-in-tmp",
  passMessage: "the data is on persistent storage",
  run: ({ file, servers }) => [...(file ? evaluate(file) : []), ...servers.flatMap(evaluateServer)],
};

function evaluateServer(server: ServerFacts): Outcome[] {
  if (!(server.host instanceof UnavailableFact)) return evaluate(server);
  // ZooKeeper reports the paths, but not what is mounted there.
  const found = (optional(server.folders) ?? []).flatMap((folder) =>
    evaluateFolder(server, folder),
  );
  return found.length > 0 ? found : [gap(server, server.host)];
}

function evaluate(subject: Subject): Outcome[] {
  return given(subject, subject.host, ({ folders }) =>
    folders.flatMap((folder) => evaluateFolder(subject, folder)),
  );
}

function evaluateFolder(subject: Subject, folder: Folder): Outcome[] {
  const place = describePlace(folder);
  if (place === null) return folder.mount === null ? [gap(subject, NO_MOUNTS)] : [];
  const report = isLoopbackOnly(subject) ? warning : error;
  const fix = `Stop the server, move the directory to persistent storage, and set ${folder.key}`;
  return [report(subject, `${folder.key} ${folder.path} is in ${place}`, fix)];
}

function describePlace({ path, mount }: Folder): string | null {
  if (mount?.root.includes("/kubernetes.io~empty-dir/") === true) return EMPTY_DIR;
  if (mount?.type === "tmpfs" || mount?.type === "ramfs") {
    return `memory (${mount.type}), which is lost on reboot`;
  }
  if (mount?.type.includes("overlay") === true) {
    return `the container's writable layer (${mount.type}), which is deleted with the container`;
  }
  const temporary = TEMPORARY.exec(path)?.[0];
  return temporary === undefined ? null : `${temporary}, which the system cleans`;
}
