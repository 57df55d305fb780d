/** `ensemble export` and `ensemble backup export`: write a subtree as text. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import path from "node:path";
import {
  FolderStore,
  SubtreeError,
  createBase,
  exportFromArchive,
  exportLive,
  findMembers,
  formatSubtree,
  openStore,
} from "../../backup/index.ts";
import type { Subtree } from "../../backup/index.ts";
import { parseConnectString } from "../../client/index.ts";
import { formatHex, pathProblem } from "../../wire/index.ts";
import { chooseEnsemble } from "../backup/choose-ensemble.ts";
import { readTarget } from "../backup/run-restore.ts";
import type { RestoreFlags } from "../backup/run-restore.ts";
import { accessOf, connectByFlags } from "../access/connect.ts";
import type { ConnectFlags } from "../access/connect.ts";
import { Progress } from "../output/progress.ts";
import type { SubtreeDeps } from "./subtree-deps.ts";
import { writeFile, writeStream } from "./write-lines.ts";

/** Flags of every export. */
export interface OutputFlags {
  readonly output?: string;
  readonly json?: boolean;
}

export interface ExportFlags extends ConnectFlags, RestoreFlags, OutputFlags {
  readonly archive?: string;
  readonly exact?: boolean;
  readonly id: string;
}

export async function runExport(
  root: string,
  flags: ExportFlags,
  deps: SubtreeDeps,
): Promise<void> {
  checkRoot(root);
  if (flags.archive !== undefined) {
    await runArchiveExport(flags.archive, root, flags, deps);
    return;
  }
  for (const option of ["time", "zxid", "before", "ensemble"] as const) {
    if (flags[option] === undefined) continue;
    throw new SubtreeError("usage", `--${option} reads the past: expected --archive with it`);
  }
  const subtree = await (flags.exact === true ? readExact : readByClient)(root, flags, deps);
  await write(subtree, flags, deps);
}

/** Exports from an archive. */
export async function runArchiveExport(
  archive: string,
  root: string,
  flags: RestoreFlags & OutputFlags,
  deps: SubtreeDeps,
): Promise<void> {
  checkRoot(root);
  const store = await openStore(archive, flags);
  const ensemble = await chooseEnsemble(store, flags.ensemble);
  await write(await exportFromArchive(store, ensemble, root, readTarget(flags)), flags, deps);
}

function checkRoot(root: string): void {
  const problem = pathProblem(root);
  if (problem === undefined) return;
  throw new SubtreeError("usage", `Cannot export '${root}': the path is not valid: ${problem}`);
}

async function readByClient(root: string, flags: ExportFlags, deps: SubtreeDeps): Promise<Subtree> {
  const client = await connectByFlags(flags, deps.env);
  const progress = new Progress(deps.stderr, () => deps.clock.monotonicMs());
  try {
    const timeMs = deps.clock.wallMs();
    const onProgress = progress.of("Nodes read");
    return await exportLive({ client, root, source: flags.server, timeMs, onProgress });
  } finally {
    progress.end();
    await client.close();
  }
}

/** Takes all data of one moment from the leader, as a backup does, and the subtree out of it. */
async function readExact(
  root: string,
  flags: ExportFlags,
  { clock, env }: SubtreeDeps,
): Promise<Subtree> {
  const { server, id } = flags;
  const { chroot } = parseConnectString(server);
  if (!/^[1-9]\d{0,14}$/u.test(id)) {
    throw new SubtreeError("usage", `--id is '${id}': expected a whole number from 1`);
  }
  const access = accessOf(flags, env);
  const folder = await mkdtemp(path.join(tmpdir(), "ensemble-export-"));
  try {
    const store = new FolderStore(folder);
    const { ensemble } = await createBase({
      store,
      name: "live",
      sid: BigInt(id),
      clock,
      findMembers: () => findMembers(server, access),
    });
    const place = root === "/" ? chroot || "/" : chroot + root;
    const subtree = await exportFromArchive(store, ensemble, place, { kind: "latest" });
    return { ...subtree, path: root, source: server };
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

async function write(
  subtree: Subtree,
  { output, json = false }: OutputFlags,
  { stdout, stderr }: SubtreeDeps,
): Promise<void> {
  if (output === undefined) await writeStream(stdout, formatSubtree(subtree));
  else await writeFile(output, formatSubtree(subtree));
  if (json) {
    // The first line describes the file.
    const [header = ""] = formatSubtree(subtree);
    if (output !== undefined) stdout.write(`${header}\n`);
    return;
  }
  const { nodes, ephemeralCount, isConsistent, hasKinds, zxid } = subtree;
  const left = ephemeralCount === 0 ? "" : `, without ${ephemeralCount} ephemeral`;
  const remarks = [`Exported ${nodes.length} nodes at ${formatHex(zxid)}${left}`];
  if (!isConsistent) {
    remarks.push("The nodes are not all of one moment, because others kept writing: see --exact");
  }
  if (!hasKinds) {
    remarks.push("Containers and TTL nodes look persistent to a client: see --exact");
  }
  for (const remark of remarks) stderr.write(`${remark}\n`);
}
