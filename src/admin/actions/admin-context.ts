/** The context in which a command or the console uses an ensemble's admin ports. */
import { CodedError, type Clock } from "../../base/index.ts";
import { RootLogin, type AdminLogins, type AskOptions, type TargetEnsemble } from "../index.ts";

export class ActionError extends CodedError<
  "badInput" | "notAllowed" | "notFound" | "conflict" | "notServing" | "failed"
> {
  override readonly name = "ActionError";
}

export interface AdminContextOptions {
  /** What messages and the audit log call this program. @default "console" */
  readonly program?: "console" | "command";
  readonly target: TargetEnsemble;
  /** Returns the logins to try at an admin server that refuses `ip`. */
  readonly adminLogins?: () => AdminLogins | Promise<AdminLogins>;
  /** How to give the program such a login. @default the advice to use an access option */
  readonly rootFix?: string;
  readonly clock: Clock;
}

/** An ensemble, and the user on whose behalf it is changed. */
export interface ActionScope {
  readonly ensemble: AdminContext;
  readonly caller: { readonly name: string };
}

export class AdminContext<Options extends AdminContextOptions = AdminContextOptions> {
  readonly options: Options;
  readonly rootLogin: RootLogin;
  protected readonly parts = new Map<unknown, unknown>();

  constructor(options: Options) {
    this.options = options;
    this.rootLogin = new RootLogin(options.adminLogins ?? (() => ({ auth: [] })));
  }

  /** The target's options, with the program's login. */
  get askOptions(): AskOptions {
    return { ...this.options.target.options, login: this.rootLogin };
  }

  /** Returns state that calls share, and creates it on first use. */
  part<Part>(create: new (ensemble: this) => Part): Part {
    if (!this.parts.has(create)) this.parts.set(create, new create(this));
    return this.parts.get(create) as Part;
  }
}

/** A colon would end the name, and a comma separates names in the audit log. */
export function auditName(user: string, program = "console"): string {
  return `${program}/${user.replace(/[:,%\s]/gu, encodeURIComponent)}`;
}
