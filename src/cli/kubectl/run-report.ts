/**
 * `kubectl ensemble report`: writes a support bundle, without znode data or secrets. Anything the
 * caller may not read is omitted and listed.
 */
import { rm, writeFile } from "node:fs/promises";
import { Readable } from "node:stream";
// oxlint-disable-next-line no-restricted-imports -- it reads its own output
import { buffer } from "node:stream/consumers";
import { createGzip } from "node:zlib";
import { dump } from "js-yaml";
import { pack } from "tar-stream";
import { errnoOf, formatBytes, EnsembleError } from "../../base/index.ts";
import type { ClusterFlags } from "../../kube/index.ts";
import { UnavailableList } from "../../kube/user/index.ts";
import {
  formatStamp,
  findEnsemble,
  MemberPorts,
  readStatus,
  Redactor,
  readEvents,
  readObjects,
  readLogs,
  readPages,
} from "../../operator/inspect/index.ts";
import type { ClusterEnsemble, ReportFile } from "../../operator/inspect/index.ts";
import { FileError, PRIVATE_FILE_MODE } from "../../system/files/index.ts";
import { escapeLine } from "../../system/index.ts";
import { readAccess } from "../shared/access/read-access.ts";
import { readTime } from "../shared/option-values.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { formatJsonLine } from "../shared/output/json-line.ts";
import { Output, type OutputFlags, type Paint } from "../shared/output/output.ts";
import { formatTable } from "../shared/output/table.ts";
import { formatStatus } from "./format-status.ts";
import { describeDiagnosis } from "./run-doctor.ts";

export interface ReportFlags extends ClusterFlags, OutputFlags {
  readonly output?: string;
  readonly since: string;
}

const plain: Paint = (_, text) => text;

export async function runReport(
  name: string | undefined,
  flags: ReportFlags,
  deps: CommandDeps,
): Promise<void> {
  readTime("--since", flags.since, deps.clock.wallMs());
  const target = await findEnsemble(name, flags, deps.env);
  const output = new Output(flags, deps);
  const folder = `${target.name}-report-${formatStamp(deps.clock.wallMs())}`;
  const file = flags.output ?? `${folder}.tar.gz`;
  const unavailable = new UnavailableList();
  const files = await collect(target, flags, { ...deps, output, unavailable });
  const missing = unavailable.reasons;
  if (missing.length > 0) files.push(["missing.txt", `${missing.join("\n")}\n`]);
  const bytes = await writeArchive(file, folder, files);
  output.result({ file, bytes, entries: files.map(([entry]) => entry), missing }, (result) => [
    `Wrote ${result.file}: ${result.entries.length} files, ${formatBytes(result.bytes)}.`,
    "It contains no znode data or secrets, but includes addresses, names and some znode paths.",
    ...(result.missing.length === 0 ? [] : ["Left out:"]),
    ...result.missing.map((reason) => `  ${escapeLine(reason)}`),
  ]);
}

async function collect(
  target: ClusterEnsemble,
  flags: ReportFlags,
  deps: CommandDeps & { readonly output: Output; readonly unavailable: UnavailableList },
): Promise<ReportFile[]> {
  const { unavailable, output } = deps;
  const step = (what: string): void => output.progress.show(() => `Reading ${what}`);
  const ports = new MemberPorts(target);
  const status = await readStatus(target, ports, readAccess(flags, deps.env), deps.clock);
  for (const reason of status.unknown) unavailable.add(reason);
  step("objects");
  const objects = await readObjects(target, unavailable);
  const rows = await unavailable.try(readEvents(target, objects));
  const heading = ["LAST SEEN", "TYPE", "OBJECT", "REASON", "COUNT", "MESSAGE"];
  const events = rows && formatTable(heading, rows);
  step("logs");
  const nowMs = deps.clock.wallMs();
  const ageMs = nowMs - readTime("--since", flags.since, nowMs);
  const logs = await readLogs(target, objects, ageMs, unavailable);
  step("metrics");
  const pages = await unavailable.try(readPages(target, ports, unavailable));
  step("the doctor's checks");
  const diagnosis = await unavailable.try(describeDiagnosis(target, flags, deps));
  const redactor = new Redactor();
  const lines = (entry: string, some: readonly string[] | null): ReportFile[] =>
    some === null ? [] : [[entry, `${some.join("\n")}\n`]];
  const files: ReportFile[] = [
    ...lines("status.txt", formatStatus(status, plain)),
    ...lines("status.json", [formatJsonLine(status)]),
    ...lines("doctor.txt", diagnosis),
    ...lines("events.txt", events),
    ...objects.map((object): ReportFile => {
      const entry = `objects/${object.kind}/${object.metadata.name}.yaml`;
      return [entry, dump(redactor.object(object), { skipInvalid: true, lineWidth: -1 })];
    }),
    ...logs,
    ...(pages ?? []),
  ];
  return files.map(([entry, text]) => [entry, redactor.text(text)]);
}

/** Returns the size of the archive. It never replaces a file, and leaves none if it fails. */
async function writeArchive(
  file: string,
  folder: string,
  files: readonly ReportFile[],
): Promise<number> {
  const tar = pack();
  for (const [entry, text] of files) tar.entry({ name: `${folder}/${entry}` }, text);
  tar.finalize();
  const bytes = await buffer(Readable.from(tar as AsyncIterable<Buffer>).pipe(createGzip()));
  try {
    await writeFile(file, bytes, { flag: "wx", mode: PRIVATE_FILE_MODE });
    return bytes.length;
  } catch (error) {
    if (errnoOf(error) === "EEXIST") {
      throw new EnsembleError("conditionNotMet", `'${file}' exists: name another file with -o`);
    }
    await rm(file, { force: true }).catch(() => undefined);
    throw FileError.from(error, "write", file);
  }
}
