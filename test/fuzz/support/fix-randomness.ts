/** Replaces random functions of `node:crypto`, so that a seed always gives the same bytes. */
import crypto from "node:crypto";
import { syncBuiltinESMExports } from "node:module";
import { afterAll } from "vitest";

/** The replacements hold from now until the end of the test file. */
export function fixRandomness(replacements: Partial<Record<keyof typeof crypto, unknown>>): void {
  const names = Object.keys(replacements);
  const originals = Object.fromEntries(names.map((name) => [name, Reflect.get(crypto, name)]));
  Object.assign(crypto, replacements);
  syncBuiltinESMExports();
  afterAll(() => {
    Object.assign(crypto, originals);
    syncBuiltinESMExports();
  });
}
