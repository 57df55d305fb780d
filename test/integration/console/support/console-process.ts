/** `ensemble console` as a process that several tests share, and its calls without a browser. */
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { finished } from "node:stream/promises";
import type { InputOf, Line } from "../../../../src/console/api/call.ts";
import type { AllCalls, CallName } from "../../../../src/console/api/calls.ts";
import { ENTRY_POINT } from "../../../support/entry-point.ts";
import { logWatch } from "../../../support/secrets/log-watch.ts";

type Result<Name extends CallName> = AllCalls[Name]["result"];

/** A console at the address that it has printed. */
export class ConsoleAddress {
  readonly origin: string;
  /** Empty, or the path of one among several ensembles. */
  readonly base: string;
  readonly token: string;

  constructor(printed: string) {
    const url = new URL(printed);
    this.origin = url.origin;
    this.base = url.pathname.replace(/\/$/u, "");
    this.token = url.hash.replace("#token=", "");
  }

  /** Yields the results of a call, and throws its failure with `code` and `status`. */
  async *stream<Name extends CallName>(
    name: Name,
    input: InputOf<AllCalls[Name]>,
  ): AsyncGenerator<Result<Name>> {
    let next: [call: string, input: unknown] | null = [name, input];
    while (next !== null) {
      const response = await this.#post(...next);
      next = null;
      for await (const line of linesOf<Result<Name>>(response)) {
        if ("result" in line) yield line.result;
        else if ("ticket" in line) next = ["resume", line];
        else throw Object.assign(new Error(), line.failure, { status: response.status });
      }
    }
  }

  /** Returns the first result of a call, and ends it. */
  async first<Name extends CallName>(name: Name, input: InputOf<AllCalls[Name]>) {
    for await (const result of this.stream(name, input)) return result;
    throw new Error(`${name} has no result`);
  }

  /** Returns the last result of a call that ends by itself. */
  async call<Name extends CallName>(name: Name, input: InputOf<AllCalls[Name]>) {
    const results: Result<Name>[] = [];
    for await (const result of this.stream(name, input)) results.push(result);
    if (results.length === 0) throw new Error(`${name} has no result`);
    return results[results.length - 1]!;
  }

  #post(call: string, input: unknown): Promise<Response> {
    return fetch(`${this.origin}${this.base}/api/${call}`, {
      method: "POST",
      headers: { authorization: `Bearer ${this.token}`, "content-type": "application/json" },
      body: JSON.stringify(input),
    });
  }
}

async function* linesOf<Value>({ body }: Response): AsyncGenerator<Line<Value>> {
  let rest = "";
  for await (const text of body?.pipeThrough(new TextDecoderStream()) ?? []) {
    const lines = (rest + text).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines.filter(Boolean)) yield JSON.parse(line) as Line<Value>;
  }
}

export class ConsoleProcess extends ConsoleAddress {
  readonly child: ChildProcess;
  readonly #errors: string[];

  private constructor(printed: string, child: ChildProcess, errors: string[]) {
    super(printed);
    this.child = child;
    this.#errors = errors;
  }

  /** Starts a console for the user `ada` on any free port. The test must stop it. */
  static start(servers: string, ...flags: string[]): Promise<ConsoleProcess> {
    const words = ["console", "-s", servers, "-t", "20000", "--port", "0", "--user", "ada"];
    return ConsoleProcess.run(process.execPath, [ENTRY_POINT, ...words, ...flags]);
  }

  /** Starts any program that prints the address of a console. The test must stop it. */
  static async run(program: string, args: string[], env = process.env): Promise<ConsoleProcess> {
    const child = spawn(program, args, { env });
    const errors: string[] = [];
    child.stderr.on("data", (chunk: Buffer) => errors.push(chunk.toString()));
    for await (const line of createInterface(child.stdout)) {
      return new ConsoleProcess(line.replace("Console: ", ""), child, errors);
    }
    await finished(child.stderr);
    throw new Error(`The console has ended: ${errors.join("")}`);
  }

  get log(): string {
    return this.#errors.join("");
  }

  async stop(): Promise<void> {
    if (this.child.kill()) await once(this.child, "close");
    logWatch?.addText("ensemble console", this.log);
  }
}
