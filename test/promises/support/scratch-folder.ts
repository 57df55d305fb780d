/** A temporary folder for code that also runs outside a test, in the recorder. */
import { cpSync, mkdtempSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

export const SCRATCH_PREFIX = "ensemble-promises-";

/** Creates an empty folder, or a copy of `original`. */
export function scratchFolder(original?: string): Disposable & { readonly path: string } {
  const path = realpathSync(mkdtempSync(join(tmpdir(), SCRATCH_PREFIX)));
  if (original !== undefined) cpSync(original, path, { recursive: true });
  return { path, [Symbol.dispose]: () => rmSync(path, { recursive: true, force: true }) };
}
