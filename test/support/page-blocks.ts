/**
 * Reads the commands of a page of the manual, for tests that run them. They are in fenced blocks of
 * `sh`, `bash` or `properties`, each with a name after the language. A block of `text` after one is
 * its output.
 */
import { readFileSync } from "node:fs";
import { resolve } from "node:path";

export interface PageBlock {
  readonly commands: string;
  readonly output: string;
}

export class PageBlocks {
  readonly #page: string;
  readonly #blocks = new Map<string, PageBlock>();

  /** @param page The path from the repository's root. */
  constructor(page: string) {
    this.#page = page;
    const text = readFileSync(resolve(import.meta.dirname, "../..", page), "utf8");
    const fences = [...text.matchAll(/^( *)```(\w+)(?: (\S+))?\n(.*?)^\1```$/gmsu)];
    for (const [index, [, indent, language = "", name, body = ""]] of fences.entries()) {
      if (name === undefined || !["sh", "bash", "properties"].includes(language)) continue;
      const commands = body.replaceAll(new RegExp(`^${indent}`, "gmu"), "");
      const [, , next, , output = ""] = fences[index + 1] ?? [];
      this.#blocks.set(name, { commands, output: next === "text" ? output : "" });
    }
  }

  get names(): string[] {
    return [...this.#blocks.keys()];
  }

  get(name: string): PageBlock {
    const block = this.#blocks.get(name);
    if (block === undefined) throw new Error(`${this.#page} has no block "${name}"`);
    return block;
  }
}
