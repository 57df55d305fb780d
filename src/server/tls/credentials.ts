/**
 * The active key and certificates for one use of TLS. Changed files replace them for new
 * connections, unless they are unreadable or introduce a new kind of problem. So an existing
 * problem never blocks a certificate rotation.
 */
import { messageOf, type Clock, type Logger } from "../../base/index.ts";
import type { TlsSettings } from "../../config/index.ts";
import { FileError } from "../../system/files/index.ts";
import type { AccessAudit } from "../audit/index.ts";
import { isValidAt } from "./certificate-chains.ts";
import { FileChanges } from "./file-changes.ts";
import { findTlsProblems, type TlsProblem } from "./tls-problems.ts";
import { chooseKeys, loadTlsFiles, type CheckContext, type TlsFiles } from "./tls-files.ts";

/** The ports that share a set of files. */
export type TlsUse = "client" | "quorum" | "admin" | "metrics";

export interface CredentialsOptions {
  readonly use: TlsUse;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly audit?: AccessAudit;
  /** Returns the hosts that a key should be for. */
  readonly hosts?: () => readonly string[];
  /** Finds problems specific to this use. */
  readonly moreProblems?: (files: TlsFiles) => readonly TlsProblem[];
}

export class Credentials<Settings extends TlsSettings = TlsSettings> {
  readonly use: TlsUse;
  readonly settings: Settings;
  readonly #options: CredentialsOptions;
  readonly #changes: FileChanges;
  /** The facts from which the keys of each set of files were chosen. */
  readonly #selectionInputs = new WeakMap<TlsFiles, string>();
  #files: TlsFiles;
  /** Newer files with a problem that may be transient, such as a not yet valid certificate. */
  #waiting: TlsFiles | null = null;
  #refusal: string | null = null;

  /** @throws ConfigError when a file cannot be used. */
  constructor(settings: Settings, options: CredentialsOptions) {
    this.use = options.use;
    this.settings = settings;
    this.#options = options;
    this.#changes = new FileChanges(settings, options.clock.wallMs());
    this.#files = this.#load();
  }

  get files(): TlsFiles {
    return this.#files;
  }

  /** The reason why the files on disk are not in force; null when they are. */
  get refusal(): string | null {
    return this.#refusal;
  }

  get problems(): readonly TlsProblem[] {
    return this.#problemsOf(this.#files);
  }

  /** Looks for changed files, and returns those in force afterwards. */
  refresh(): TlsFiles {
    this.#readChanges();
    this.#chooseAgain();
    const files = this.#waiting;
    if (files === null) return this.#files;
    const problem = findNewProblem(this.#problemsOf(files), this.problems);
    if (problem === undefined) this.#adopt(files);
    else this.#refuse(problem.message);
    return this.#files;
  }

  #readChanges(): void {
    if (!this.#changes.poll(this.#options.clock.wallMs())) return;
    this.#waiting = null;
    try {
      this.#waiting = this.#load();
    } catch (error) {
      const isUnread = error instanceof Error && error.cause instanceof FileError;
      if (isUnread) this.#changes.retry(this.#options.clock.wallMs());
      this.#refuse(messageOf(error));
    }
  }

  #load(): TlsFiles {
    const checkContext = this.#checkContext();
    const files = loadTlsFiles(this.settings, checkContext);
    this.#selectionInputs.set(files, selectionInputsOf(files, checkContext));
    return files;
  }

  /** Reselects the key when a certificate in the store becomes valid or expires. */
  #chooseAgain(): void {
    const before = this.#files;
    this.#files = this.#withBestKeys(before);
    this.#waiting &&= this.#withBestKeys(this.#waiting);
    if (this.#files !== before) this.#announce(this.#files);
  }

  #withBestKeys(files: TlsFiles): TlsFiles {
    if (files.keys.length === 1) return files;
    const checkContext = this.#checkContext();
    const inputs = selectionInputsOf(files, checkContext);
    if (this.#selectionInputs.get(files) === inputs) return files;
    this.#selectionInputs.set(files, inputs);
    try {
      const next = chooseKeys(this.settings, files, checkContext);
      this.#selectionInputs.set(next, inputs);
      return choiceOf(next) === choiceOf(files) ? files : next;
    } catch (error) {
      this.#refuse(messageOf(error));
      return files;
    }
  }

  #checkContext(): CheckContext {
    const { clock, hosts } = this.#options;
    return { nowMs: clock.wallMs(), hosts: hosts?.() ?? [] };
  }

  #adopt(files: TlsFiles): void {
    this.#files = files;
    this.#waiting = null;
    this.#refusal = null;
    this.#announce(files);
  }

  #announce(files: TlsFiles): void {
    const fields = { use: this.use, fingerprint: files.own.fingerprint256 };
    this.#options.logger.info("Reloaded TLS certificates", fields);
    this.#options.audit?.certificatesChanged(this.use, files);
  }

  #refuse(reason: string): void {
    if (reason === this.#refusal) return;
    this.#refusal = reason;
    const fields = { use: this.use, reason };
    this.#options.logger.warn("Cannot reload TLS certificates; keeping the previous ones", fields);
    this.#options.audit?.certificatesRefused(this.use, reason);
  }

  #problemsOf(files: TlsFiles): TlsProblem[] {
    const { clock, moreProblems } = this.#options;
    return [...findTlsProblems(files, clock.wallMs()), ...(moreProblems?.(files) ?? [])];
  }
}

function selectionInputsOf({ keys }: TlsFiles, { nowMs, hosts = [] }: CheckContext): string {
  return [...keys.map(({ own }) => isValidAt(own, nowMs)), ...hosts].join();
}

function choiceOf({ keys, accepting, dialling }: TlsFiles): string {
  const chosen = [...accepting.plan.serving, dialling?.pair];
  return chosen.map((pair) => keys.findIndex((one) => one === pair)).join();
}

/** Returns the first of `flaws` whose kind is not among those `before`. */
export function findNewProblem(
  problems: readonly TlsProblem[],
  before: readonly TlsProblem[],
): TlsProblem | undefined {
  return problems.find((problem) => !before.some(({ kind }) => kind === problem.kind));
}
