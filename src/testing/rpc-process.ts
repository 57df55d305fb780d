/**
 * A child process that serves RPCs. It keeps the parent alive only while a reply or its exit is
 * awaited. It detects any exit of the parent, because the IPC channel closes.
 */
import { spawn, type ChildProcess } from "node:child_process";
import type { Socket } from "node:net";
import type { Call, Reply } from "./calls.ts";

type Methods<Calls> = Record<keyof Calls, (...args: never[]) => Promise<unknown>>;

const OUTPUT_LENGTH_MAX = 1024 * 1024;
const LINES_SHOWN = 10;

export class RpcProcess<Calls extends Methods<Calls>> {
  /** Resolves when the process is gone, or could not be started. */
  readonly ended: Promise<void>;
  readonly #child: ChildProcess;
  readonly #waiting = new Map<number, (reply: Reply) => void>();
  #callCount = 0;
  #output = "";
  #isEnding = false;
  #end: string | null = null;

  /** @param name - names the process in errors. */
  constructor(name: string, [program, ...args]: readonly [string, ...string[]]) {
    // Its own process group keeps it out of Ctrl-C and a runner's kill, so that it can clean up.
    // It gets no variables: NODE_OPTIONS, JVMFLAGS and their like are meant for other programs.
    const child = spawn(program, args, {
      detached: true,
      windowsHide: true,
      env: {},
      stdio: ["ignore", "ignore", "pipe", "ipc"],
    });
    this.#child = child;
    child.stderr?.setEncoding("utf8").on("data", (text: string) => {
      this.#output = (this.#output + text).slice(-OUTPUT_LENGTH_MAX);
    });
    child.on("message", (reply: Reply) => this.#settle(reply));
    this.ended = new Promise((resolve) => {
      const end = (how: string): void => {
        const failure = (this.#end ??= `${name} ${how}${this.lastLines}`);
        for (const number of [...this.#waiting.keys()]) this.#settle({ number, failure });
        resolve();
      };
      child.on("error", (error) => end(`could not be started: ${error.message}`));
      child.on("close", (code, signal) => end(`exited (${signal ?? `exit code ${code}`})`));
    });
  }

  /** Describes how the process has ended; null while it runs. */
  get end(): string | null {
    return this.#end;
  }

  /** The last mebibyte of its standard error. */
  get output(): string {
    return this.#output;
  }

  /** The end of its standard error, to append to a message. */
  get lastLines(): string {
    const lines = this.#output.split("\n").filter((line) => line !== "");
    return ["", ...lines.slice(-LINES_SHOWN)].join("\n  ");
  }

  /** @throws Error with the message of the call's error, or with `end`. */
  async call<Name extends keyof Calls & string>(
    name: Name,
    ...args: Parameters<Calls[Name]>
  ): Promise<Awaited<ReturnType<Calls[Name]>>> {
    if (this.#end !== null) throw new Error(this.#end);
    const call: Call = { number: this.#callCount++, name, args };
    const { result, failure } = await new Promise<Reply>((resolve) => {
      this.#waiting.set(call.number, resolve);
      this.#holdWhileAwaited();
      // A closed channel is followed by the end of the process, which settles the call.
      if (this.#child.connected) this.#child.send(call, () => undefined);
    });
    if (failure !== undefined) throw new Error(failure);
    return result as Awaited<ReturnType<Calls[Name]>>;
  }

  /** Sends a signal, and resolves when the process is gone. */
  kill(signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    this.#isEnding = true;
    if (this.#child.pid !== undefined) {
      this.#holdWhileAwaited();
      this.#child.kill(signal);
    }
    return this.ended;
  }

  #settle(reply: Reply): void {
    this.#waiting.get(reply.number)?.(reply);
    this.#waiting.delete(reply.number);
    this.#holdWhileAwaited();
  }

  #holdWhileAwaited(): void {
    if (this.#end !== null) return;
    const isAwaited = this.#isEnding || this.#waiting.size > 0;
    for (const handle of [this.#child, this.#child.channel, this.#child.stderr as Socket | null]) {
      // Bun's channel and pipes have neither method.
      const held: Partial<Pick<ChildProcess, "ref" | "unref">> | null | undefined = handle;
      if (isAwaited) held?.ref?.();
      else held?.unref?.();
    }
  }
}
