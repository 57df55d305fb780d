/**
 * A real file system of a few MiB that a test may fill to the last byte. Mounting it takes root on
 * Linux. Where that is not allowed, the tests that need it are skipped with a message.
 */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, rmdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { fillDisk } from "./fill-disk.ts";
import { describeUnless } from "./describe-unless.ts";
import { mountDisk, unmountDisk } from "./mount-disk.ts";

export interface SmallDisk {
  readonly folder: string;
  /** Fills the disk completely. */
  fill(): void;
  /** Frees the space that `fill` took. */
  empty(): void;
  /** Makes the disk larger, as an administrator would. */
  grow(bytes: number): void;
}

/** Mounts a small disk. Call it within a test, at whose end the disk is removed. */
export function smallDisk(bytes: number): SmallDisk {
  const folder = mount(bytes);
  onTestFinished(() => {
    unmount(folder);
  });
  const ballast = join(folder, "ballast");
  return {
    folder,
    fill: () => fillDisk(ballast),
    empty: () => rmSync(ballast),
    grow: (size) => spawnSync("mount", ["-o", `remount,size=${size}`, folder]),
  };
}

/** Like `describe`, but skips the tests where file systems cannot be mounted. */
export function describeWithSmallDisks(name: string, body: () => void): void {
  let reason: string | null = null;
  try {
    unmount(mount(1024 * 1024));
  } catch (error) {
    reason = (error as Error).message;
  }
  describeUnless(reason, name, body);
}

function mount(bytes: number): string {
  const folder = mkdtempSync(join(tmpdir(), "ensemble-small-disk-"));
  try {
    mountDisk(folder, bytes);
  } catch (error) {
    rmdirSync(folder);
    throw new Error("no file system may be mounted here", { cause: error });
  }
  return folder;
}

function unmount(folder: string): void {
  unmountDisk(folder);
  rmdirSync(folder);
}
