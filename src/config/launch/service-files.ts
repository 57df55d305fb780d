/**
 * Finds the files that systemd reads as root for a service. Their variables are in the service's
 * environment, so it loses nothing if it cannot read them itself.
 */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { errnoOf } from "../../base/index.ts";
import type { ReadTextFile } from "../read-text-file.ts";

/** Returns the names in a directory, or none if it cannot be read. */
export type ListFolder = (folder: string) => readonly string[];

/** An earlier one hides a file of the same name in a later one. */
const UNIT_FOLDERS = ["/etc", "/run", "/usr/local/lib", "/usr/lib", "/lib"].map((root) =>
  join(root, "systemd/system"),
);

/** Returns the name of the service that this process belongs to, if any. */
export function ownService(readFile: ReadTextFile): string | undefined {
  return /\/([^/\n]+\.service)$/mu.exec(readFile("/proc/self/cgroup") ?? "")?.[1];
}

/** Returns the paths in the `EnvironmentFile=` lines of a service and of its drop-ins. */
export function environmentFilesOf(
  service: string,
  readFile: ReadTextFile,
  listFolder: ListFolder = listIfAble,
): string[] {
  const instance = /^[^@]*@(.*)\.service$/u.exec(service)?.[1] ?? "";
  const names = new Set([service, service.replace(`@${instance}.`, "@.")]);
  const units = [...names].flatMap((name) => UNIT_FOLDERS.map((folder) => join(folder, name)));
  const dropIns = new Set(units.flatMap((unit) => listFolder(`${unit}.d`)));
  const suffixes = [...dropIns].filter((name) => name.endsWith(".conf")).map((one) => `.d/${one}`);
  const texts = ["", ...suffixes.toSorted()].map((suffix) => {
    return units.map((unit) => readFile(unit + suffix)).find((text) => text !== null) ?? "";
  });
  const lines = texts.join("\n").matchAll(/^[ \t]*EnvironmentFile[ \t]*=[ \t]*-?(.*)/gmu);
  const paths = Array.from(lines, ([, path = ""]) => path.trim().replaceAll("%i", instance));
  // An empty value resets the list.
  return paths.slice(paths.lastIndexOf("") + 1);
}

function listIfAble(folder: string): string[] {
  try {
    return readdirSync(folder);
  } catch (error) {
    if (errnoOf(error) === undefined) throw error;
    return [];
  }
}
