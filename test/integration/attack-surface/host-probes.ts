/** Probes of what a user of the machine sees: files, log output and listening ports. */
import { readFileSync, readdirSync, readlinkSync, statSync } from "node:fs";
import { open } from "node:fs/promises";
import { join } from "node:path";
import { ACCESS } from "./marks.ts";
import type { Probe, Visit } from "./row.ts";

const OTHERS_READ = 0o004;
/** The rest of a transaction log is preallocated. */
const FILE_BYTES_MAX = 4 * 1024 * 1024;

/** Reads the files whose own mode lets others read, so that no directory has to protect them. */
export const readingFiles: Probe = async ({ site, isInsider }) => {
  const answers: Buffer[] = [];
  for (const folder of site.folders) {
    for (const entry of readdirSync(folder, { recursive: true, withFileTypes: true })) {
      const file = join(entry.parentPath, entry.name);
      const stat = statSync(file, { throwIfNoEntry: false });
      const isReadable = stat !== undefined && (isInsider || (stat.mode & OTHERS_READ) !== 0);
      const isOfTest = site.ownsLogFiles !== true && site.logFiles.includes(file);
      if (!entry.isFile() || !isReadable || isOfTest) continue;
      if (file.includes("/version-2/")) answers.push(ACCESS);
      await using handle = await open(file);
      answers.push((await handle.read(Buffer.alloc(Math.min(stat.size, FILE_BYTES_MAX)))).buffer);
    }
  }
  return answers;
};

/** Returns the lines that the processes have logged. The insider reads the audit log too. */
export function logLinesOf({ site, tools, isInsider }: Visit): string[] {
  const files = [...site.logFiles, ...((isInsider && site.auditFiles) || [])];
  const texts = [tools?.output() ?? "", ...files.map((file) => readFileSync(file, "utf8"))];
  return texts.flatMap((text) => text.split("\n"));
}

export function childrenOf(pid: number): number[] {
  return readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8")
    .split(" ")
    .filter(Boolean)
    .map(Number);
}

const LISTEN = "0A";

/** Returns the TCP ports at which a process listens. */
export function listeningPortsOf(pid: number): number[] {
  const links = readdirSync(`/proc/${pid}/fd`).map((fd) => {
    try {
      return readlinkSync(`/proc/${pid}/fd/${fd}`);
    } catch {
      return "closed meanwhile";
    }
  });
  const tables = readdirSync("/proc/net").filter((name) => /^tcp6?$/u.test(name));
  return tables
    .flatMap((name) => readFileSync(`/proc/net/${name}`, "utf8").split("\n"))
    .map((line) => line.trim().split(/\s+/u))
    .filter((fields) => fields[3] === LISTEN && links.includes(`socket:[${fields[9]}]`))
    .map((fields) => parseInt(fields[1]!.split(":")[1]!, 16));
}
