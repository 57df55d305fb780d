/** Mounts a small file system in memory. That takes root on Linux. */
import { spawnSync } from "node:child_process";

/** @throws Error where mounting is not allowed. */
export function mountDisk(folder: string, bytes: number): void {
  const args = ["-t", "tmpfs", "-o", `size=${bytes}`, "tmpfs", folder];
  const { status, stderr } = spawnSync("mount", args, { encoding: "utf8" });
  if (status !== 0) throw new Error(`Cannot mount ${folder}: ${stderr}`);
}

/** Unmounts lazily, because a server that is just ending may still have a file open. */
export function unmountDisk(folder: string): void {
  spawnSync("umount", ["--lazy", folder]);
}
