/** `ensemble export` and `ensemble backup export`: write a subtree as text. */
import { countOf } from "../../base/index.ts";
import {
  createBase,
  createScratchStore,
  exportFromArchive,
  exportFromServer,
  createSource,
  isServerFolder,
  readServerTree,
} from "../../backup/index.ts";
import { parseConnectString } from "../../client/index.ts";
import { readKeyFile } from "../../storage/index.ts";
import { SubtreeError, exportLive, formatSubtree, type Subtree } from "../../subtree/index.ts";
import { KINDS_UNKNOWN, hasNode, tellsKinds } from "../../subtree/index.ts";
import { formatHex, pathProblem } from "../../wire/index.ts";
import { chooseEnsemble } from "../backup/choose-ensemble.ts";
import { openArchiveStore } from "../backup/open-archive-store.ts";
import { readDeletion } from "../backup/read-deletion.ts";
import { readDialler, type DiallerFlags } from "../backup/read-dialler.ts";
import { readTarget, type RecoveryTargetFlags } from "../backup/read-target.ts";
import { watchStore } from "../backup/watch-store.ts";
import { accessOf, connectByFlags, type ConnectFlags } from "../shared/access/connect.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { Output } from "../shared/output/output.ts";
import { writeFile, writeStream } from "./write-lines.ts";

export interface ArchiveExportFlags extends RecoveryTargetFlags {
  readonly output?: string;
  readonly deletion?: string;
}

export interface ExportFlags extends ConnectFlags, ArchiveExportFlags, DiallerFlags {
  readonly archive?: string;
  readonly allowInconsistent?: boolean;
  readonly exact?: boolean;
  readonly id?: string;
}

export async function runExport(
  root: string,
  flags: ExportFlags,
  deps: CommandDeps,
): Promise<void> {
  checkRoot(root);
  if (flags.archive !== undefined) {
    await runArchiveExport(flags.archive, root, flags, deps);
    return;
  }
  for (const option of ["time", "zxid", "before", "deletion", "ensemble"] as const) {
    if (flags[option] === undefined) continue;
    throw new SubtreeError("usage", `--${option} requires --archive`);
  }
  if (flags.exact !== true && (flags.quorumTls ?? flags.quorumConfig) !== undefined) {
    throw new SubtreeError("usage", "--quorum-tls and --quorum-config require --exact");
  }
  const namesQuorumPort = (flags.id ?? flags.quorumTls ?? flags.quorumConfig) !== undefined;
  const read =
    flags.exact === true && namesQuorumPort ? null : await readByClient(root, flags, deps);
  await write(read ?? (await readExact(root, flags, deps)), flags, deps);
}

/** Exports from an archive, or from the files of a server. */
export async function runArchiveExport(
  archive: string,
  root: string,
  flags: ArchiveExportFlags,
  deps: CommandDeps,
): Promise<void> {
  checkRoot(root);
  const target = readTarget(flags, deps.clock);
  const output = new Output(flags, deps);
  const { deletion } = flags;
  if (deletion !== undefined) {
    await write(await readDeletion(archive, root, { ...flags, deletion }, output), flags, deps);
    return;
  }
  if (await isServerFolder(archive)) {
    const { dataLogDir: logSource, snapshotOnly: isSnapshotOnly } = flags;
    const keys = readKeyFile(flags.keyFile);
    const reading = readServerTree({ source: archive, logSource, target, keys, isSnapshotOnly });
    const read = await output.progress.during("Reading the files", reading);
    for (const warning of read.warnings) output.remark(`warning: ${warning}`);
    const sorting = exportFromServer(read, archive, root);
    await write(await output.progress.during("Sorting the znodes", sorting), flags, deps);
    return;
  }
  const opened = await openArchiveStore(archive, flags, output);
  const subtree = await watchStore(opened, output, async (store) =>
    exportFromArchive(
      store,
      await chooseEnsemble(store, flags.ensemble, output, { target }),
      root,
      target,
    ),
  );
  for (const warning of subtree.warnings) output.remark(`warning: ${warning}`);
  await write(subtree, flags, deps);
}

function checkRoot(root: string): void {
  const problem = pathProblem(root);
  if (problem === undefined) return;
  throw new SubtreeError("usage", `Cannot export '${root}': the path is not valid: ${problem}`);
}

/** Returns null if `--exact` needs more than this server tells its clients. */
async function readByClient(
  root: string,
  flags: ExportFlags,
  deps: CommandDeps,
): Promise<Subtree | null> {
  const client = await connectByFlags(flags, deps.env);
  const { progress } = new Output(flags, deps);
  try {
    const isExact = flags.exact === true;
    if (isExact && !(await tellsKinds(client, root)) && (await hasNode(client, root))) return null;
    const timeMs = deps.clock.wallMs();
    const onProgress = progress.of("Nodes read");
    const reading = { onProgress, allowsInconsistent: flags.allowInconsistent };
    return await exportLive({ client, root, source: flags.server, timeMs, ...reading });
  } finally {
    progress.end();
    await client.close();
  }
}

/** Takes a consistent snapshot from a server, as a backup does, and the subtree out of it. */
async function readExact(root: string, flags: ExportFlags, deps: CommandDeps): Promise<Subtree> {
  const { clock, env } = deps;
  const { server, id } = flags;
  const { chroot } = parseConnectString(server);
  if (id !== undefined && !/^[1-9]\d{0,14}$/u.test(id)) {
    throw new SubtreeError("usage", `--id is '${id}': expected a whole number from 1`);
  }
  const access = accessOf(flags, env);
  const output = new Output(flags, deps);
  const dialler = await readDialler(flags, deps, output);
  const sid = id === undefined ? undefined : BigInt(id);
  const source = createSource({ servers: server, access: () => access, sid, dialler });
  const store = createScratchStore();
  const receiving = createBase({ store, name: "live", clock, source, allowsPlaintext: true });
  const { ensemble } = await output.progress.during("Receiving the snapshot", receiving);
  const place = root === "/" ? chroot || "/" : chroot + root;
  const loading = exportFromArchive(store, ensemble, place, { kind: "latest" });
  const subtree = await output.progress.during("Loading the snapshot", loading);
  return { ...subtree, path: root, chroot, source: server };
}

/** The subtree is the result. If it goes to a file, `--json` prints the file's first line. */
async function write(
  subtree: Subtree,
  flags: ArchiveExportFlags,
  deps: CommandDeps,
): Promise<void> {
  const output = new Output(flags, deps);
  const onProgress = output.progress.of("Nodes written");
  const lines = formatSubtree(subtree).map((line, done) => {
    // On a terminal, the progress would mix with the lines.
    if (flags.output !== undefined || !deps.stdout.isTTY) onProgress(done, subtree.nodes.length);
    return line;
  });
  const writing =
    flags.output === undefined ? writeStream(deps.stdout, lines) : writeFile(flags.output, lines);
  await writing.finally(() => output.progress.end());
  if (output.isJson) {
    const [header = ""] = formatSubtree(subtree);
    if (flags.output !== undefined) await writeStream(deps.stdout, [header]);
    return;
  }
  const { nodes, ephemeralCount, isConsistent, hasKinds, zxid } = subtree;
  const left = ephemeralCount === 0 ? "" : `, without ${ephemeralCount} ephemeral`;
  const remarks = [`Exported ${countOf(nodes.length, "node")} at ${formatHex(zxid)}${left}`];
  if (!isConsistent) remarks.push("warning: the export is not a consistent snapshot");
  if (!hasKinds) remarks.push(`warning: ${KINDS_UNKNOWN}. --exact keeps their types`);
  for (const remark of remarks) output.remark(remark);
}
