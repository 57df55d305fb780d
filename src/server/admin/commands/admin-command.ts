/** The type of an admin command: its names, when it runs, and its result. */
import type { AdminName, AdminFields } from "../../../admin/index.ts";
import type { Steps } from "../../../base/index.ts";
import type { CallerRights } from "../caller-rights.ts";
import type { CommandName } from "../command-access.ts";
import type { ServerFacts } from "../server-facts.ts";
import type { TraceMask } from "../trace-mask.ts";

export interface CommandContext {
  readonly facts: ServerFacts;
  readonly traceMask: TraceMask;
  /** Parameters of the query. If a name has several values, the first one counts. */
  readonly parameters: ReadonlyMap<string, string>;
  /** The body of the request. */
  readonly body: Promise<string>;
  readonly rights: CallerRights;
  /** Whether the request has an `Authorization` header. */
  readonly hasLogin: boolean;
}

/**
 * The fields of a command's answer, in any of its forms. It may have more than its schema names.
 */
type Fields<Name extends AdminName> = AdminFields<Extract<AdminName, Name | `${Name}?${string}`>>;

/** Without a name, any fields. */
export type AnswerFields<Name extends AdminName = "ruok"> = Readonly<Record<string, unknown>> &
  (Fields<Name> | { readonly error: string });

/** The result of a command. Without a name, it may have any fields. */
export interface CommandResult<Name extends AdminName = "ruok"> {
  /** @default 200 */
  readonly statusCode?: number;
  readonly headers?: Readonly<Record<string, string>>;
  /** Fields of the JSON answer; `command` and `error` (null unless given) are added. */
  readonly data?: AnswerFields<Name>;
  /** In place of `data`, if the work grows with the server's data. A `Map` takes many fields. */
  readonly gather?: Steps<AnswerFields<Name> | Map<string, unknown>>;
  /** A file to send instead of JSON; it is closed afterwards. */
  readonly file?: import("node:fs/promises").FileHandle;
}

/** A command of the table in `admin/commands.ts`. `command-access.ts` says who may run it. */
export type AdminCommand = { [Name in CommandName]: Command<Name> }[CommandName];

interface Command<Name extends AdminName> {
  /** The command's main name, then its short names. */
  readonly names: readonly [Name, ...string[]];
  /**
   * HTTP method that runs the command; `any` allows both GET and POST. The audit log records each
   * call of a `POST` command.
   *
   * @default GET
   */
  readonly method?: "POST" | "any";
  /** Whether the server must be serving clients. @default true */
  readonly needsServer?: boolean;
  /**
   * Whether a server that is not serving clients answers with status 503. Otherwise it answers 200
   * with the error only in the text, as ZooKeeper does. This is for commands whose callers request
   * a change, or store the result, as a backup does.
   *
   * @default false
   */
  readonly isStatusTrusted?: boolean;
  /** Runs as a single step, up to its first `await`. */
  run(context: CommandContext): CommandResult<Name> | Promise<CommandResult<Name>>;
}

/** Returns the answer to a parameter with a wrong value. */
export function refuseParameter(
  name: string,
  expected: string,
  found: string,
): CommandResult<never> {
  return { statusCode: 400, data: { error: `${name}: expected ${expected}, found '${found}'` } };
}

/** Returns the answer to a caller who may run the command, but not on this data. */
export function refuseCaller(reason: string): CommandResult<never> {
  return { statusCode: 403, data: { error: "Not authorized", reason } };
}
