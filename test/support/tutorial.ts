/**
 * Follows a tutorial as its reader does: runs each block in a shell, and compares what it prints
 * with the page. The block `setup` comes first in each shell.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { stripVTControlCharacters } from "node:util";
import { expect, onTestFinished } from "vitest";
import { PageBlocks } from "./page-blocks.ts";

/** What the reader changes in a block, such as a process id. */
type Edit = readonly [shown: RegExp, own: string];

interface Place {
  readonly cwd: string;
  readonly env: NodeJS.ProcessEnv;
  /** Applies to the block `setup`. */
  readonly setup?: Edit;
}

/** A block that runs in a terminal of its own, until the end of the test at most. */
interface Terminal {
  readonly output: () => string;
  readonly exit: Promise<number | null>;
  readonly type: (line: string) => void;
  readonly stop: () => Promise<void>;
}

const POLL = { interval: 250 };

export class Tutorial {
  readonly #blocks: PageBlocks;
  readonly #place: Place;
  readonly #used = new Set(["setup"]);

  constructor(page: string, place: Place) {
    this.#blocks = new PageBlocks(page);
    this.#place = place;
  }

  /** The names of the blocks that the test has neither run nor compared. */
  get unused(): string[] {
    return this.#blocks.names.filter((name) => !this.#used.has(name));
  }

  /** Runs a block once. It must succeed, and print what the page shows. */
  async run(name: string, edit?: Edit): Promise<string> {
    const { exit, output } = this.start(name, edit);
    expect(await exit, output()).toBe(0);
    expect(this.#findMissing(name, output()), output()).toEqual([]);
    return output();
  }

  /** Repeats a block that changes nothing, until it ends with `code` and prints what is shown. */
  async repeat(name: string, code = 0): Promise<string> {
    let printed = "";
    const attempt = async (): Promise<object> => {
      const { exit, output } = this.start(name);
      const ended = await exit;
      printed = output();
      return { code: ended, missing: this.#findMissing(name, printed), printed };
    };
    await expect.poll(attempt, POLL).toMatchObject({ code, missing: [] });
    return printed;
  }

  /** Waits until `output` has the lines that the page shows after a block. */
  async whenShown(name: string, output: () => string): Promise<void> {
    this.#used.add(name);
    const look = (): object => ({ missing: this.#findMissing(name, output()), printed: output() });
    await expect.poll(look, POLL).toMatchObject({ missing: [] });
  }

  start(name: string, edit?: Edit): Terminal {
    this.#used.add(name);
    const { cwd, env, setup } = this.#place;
    const script = ["set -eo pipefail", this.#read("setup", setup), this.#read(name, edit)];
    const child = spawn("bash", ["-c", script.join("\n")], { cwd, env, detached: true });
    let output = "";
    for (const stream of [child.stdout, child.stderr]) {
      stream.on("data", (chunk: Buffer) => (output += chunk.toString()));
    }
    const exit = once(child, "close").then(() => child.exitCode);
    const stop = async (): Promise<void> => {
      const isRunning = child.exitCode === null && child.signalCode === null;
      // As Ctrl-C does, to all processes of the terminal.
      if (isRunning && child.pid !== undefined) process.kill(-child.pid, "SIGINT");
      await exit;
    };
    onTestFinished(stop);
    const type = (line: string): void => void child.stdin.write(`${line}\n`);
    return { output: () => stripVTControlCharacters(output), exit, type, stop };
  }

  #read(name: string, edit?: Edit): string {
    const { commands } = this.#blocks.get(name);
    if (edit === undefined) return commands;
    expect(commands).toMatch(edit[0]);
    return commands.replace(...edit);
  }

  #findMissing(name: string, printed: string): string[] {
    const lines = this.#blocks.get(name).output.split("\n");
    return lines.filter((line) => line.trim() !== "" && !toPattern(line).test(printed));
  }
}

/** Roles, and words with a digit, differ from run to run. `…` stands for the rest of a line. */
function toPattern(line: string): RegExp {
  const words = line.replace(/….*/u, "").trim().split(/ +/u);
  const patterns = words.map((word) => {
    if (/\d/u.test(word)) return String.raw`\S+`;
    if (word === "leader" || word === "follower") return "(?:leader|follower)";
    return word.replaceAll(/[$()*+.?[\\\]^{|}]/gu, String.raw`\$&`);
  });
  return new RegExp(patterns.join(" +"), "u");
}
