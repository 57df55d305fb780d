/**
 * Finds the file descriptors above 2 that this process was started with. Node.js marks them
 * close-on-exec, so a command that it wraps would lose them.
 */
import { lstatSync, readdirSync, readlinkSync } from "node:fs";
import { errnoOf } from "../../base/index.ts";

const FOLDER = "/proc/self/fd";

interface OpenFile {
  readonly descriptor: number;
  readonly target: string;
  /** Tells the two ends of a pipe apart. */
  readonly mode: number;
}

/** Call it before the process opens anything. Finds none without Linux's /proc. */
export function findInheritedDescriptors(): number[] {
  const descriptors = (unlessAbsent(() => readdirSync(FOLDER)) ?? []).map(Number);
  const open = descriptors
    .filter((descriptor) => descriptor > 2)
    .sort((left, right) => left - right)
    .flatMap((descriptor) => unlessAbsent(() => describe(descriptor)) ?? []);
  // Node.js takes the lowest free numbers: first an epoll, then more such objects and whole pipes.
  const start = open.findIndex(({ target }) => target === "anon_inode:[eventpoll]");
  const later = open.slice(Math.max(start, 0));
  const byTarget = Map.groupBy(later, ({ target }) => target);
  const isOwn = ({ target, mode }: OpenFile): boolean =>
    target.startsWith("anon_inode:") ||
    (target.startsWith("pipe:") && byTarget.get(target)?.some((end) => end.mode !== mode) === true);
  const own = new Set(later.filter(isOwn));
  return open.flatMap((file) => (own.has(file) ? [] : file.descriptor));
}

function describe(descriptor: number): OpenFile {
  const link = `${FOLDER}/${descriptor}`;
  return { descriptor, target: readlinkSync(link), mode: lstatSync(link).mode };
}

function unlessAbsent<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (["ENOENT", "EACCES"].includes(errnoOf(error) ?? "")) return undefined;
    throw error;
  }
}
