/**
 * Runs one external command to its end and captures its output. For short-lived commands (Maven,
 * pip, a Python script, zkCli); `server-process.ts` starts servers.
 */
import { execFile } from "node:child_process";
import { DEADLINE_MS } from "../deadline.ts";
import { logWatch, runsEnsemble } from "../secrets/log-watch.ts";

/** The output of a finished command, and its exit code. */
export interface CommandResult {
  readonly stdout: string;
  readonly stderr: string;
  readonly exitCode: number;
}

/** How {@link runCommand} runs a command. */
export interface CommandOptions {
  readonly cwd?: string;
  /** Added to this process's environment. */
  readonly env?: Readonly<Record<string, string>>;
  /** The command is killed after this long. @default 60000 */
  readonly timeoutMs?: number;
  /** Whether to return a non-zero exit code instead of throwing. @default false */
  readonly allowFailure?: boolean;
  /** The command's standard input. @default nothing */
  readonly input?: string;
}

const OUTPUT_BYTES_MAX = 16 * 1024 * 1024;
const MESSAGE_TAIL_CHARACTERS = 2_000;

/**
 * Runs `file` with `args` (no shell in between).
 * @throws Error with the command line and the end of its output when the command cannot be started,
 * times out, or (unless `allowFailure`) exits with a code other than 0.
 */
export function runCommand(
  file: string,
  args: readonly string[],
  options: CommandOptions = {},
): Promise<CommandResult> {
  const { cwd, env, timeoutMs = DEADLINE_MS, allowFailure = false, input = "" } = options;
  return new Promise((resolve, reject) => {
    const child = execFile(
      file,
      args,
      {
        ...(cwd === undefined ? {} : { cwd }),
        env: { ...process.env, ...env },
        timeout: timeoutMs,
        killSignal: "SIGKILL",
        maxBuffer: OUTPUT_BYTES_MAX,
      },
      (error, stdout, stderr) => {
        if (runsEnsemble(args)) logWatch?.addText(args.join(" "), stderr);
        const exitCode = error === null ? 0 : error.code;
        if (typeof exitCode === "number" && (exitCode === 0 || allowFailure)) {
          resolve({ stdout, stderr, exitCode });
          return;
        }
        const why = error?.killed === true ? `killed after ${timeoutMs} ms` : `exit ${exitCode}`;
        const tail = `${stdout}\n${stderr}`.trim().slice(-MESSAGE_TAIL_CHARACTERS);
        reject(new Error(`Cannot run "${file} ${args.join(" ")}": ${why}\n${tail}`));
      },
    );
    // A command may end without reading its input; its exit code shows whether it failed.
    child.stdin?.on("error", () => undefined);
    child.stdin?.end(input);
  });
}
