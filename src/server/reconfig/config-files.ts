/**
 * Writes the configuration to files beside `zoo.cfg`, as ZooKeeper does (3.9 `QuorumPeer`), so that
 * people, tools and ZooKeeper's own server find it where they look for it:
 *
 *     zoo.cfg.dynamic.<version>  the members in force; `dynamicConfigFile` in zoo.cfg names it
 *     zoo.cfg.dynamic.next       proposed members that are not in force yet
 *     zoo.cfg.bak                zoo.cfg as it was while it listed the members itself
 *
 * These files are for others. At its next start, this server uses `activeConfig` in its data
 * directory, and its log. So a read-only configuration directory is fine, such as a mounted
 * ConfigMap: the server logs this once and continues. Each file is replaced as a whole.
 *
 * A server that is not a member keeps the files that list it, unlike ZooKeeper. Without them it
 * could not start again, neither to be added nor to serve its clients.
 */
import { realpathSync } from "node:fs";
import { chmod, stat, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { messageOf, type Logger } from "../../base/index.ts";
import { decodeProperties, parseProperties, editProperties } from "../../config/index.ts";
import { findConfigKey } from "../../config/keys/index.ts";
import { Folder, publicFiles } from "../../storage/index.ts";
import { readUserBytes } from "../../system/files/index.ts";
import { formatQuorumConfig, type QuorumConfig } from "../../wire/index.ts";
import { linesOf } from "./starting-configs.ts";

export interface ConfigFilesOptions {
  /** The configuration file, as the user named it. */
  readonly file: string;
  /** Version of the members in this file, or in the dynamic file that it names. */
  readonly statedVersion: bigint;
  /** Members that may be outdated. Under a version, they would pass for committed ones. */
  readonly unprovenLines?: string | undefined;
  readonly sid: bigint;
  readonly logger: Logger;
}

/** The configurations to write. */
interface Known {
  readonly active: QuorumConfig;
  readonly lastSeen: QuorumConfig | undefined;
}

export class ConfigFiles {
  readonly #options: ConfigFilesOptions;
  readonly #written: Partial<Record<"active" | "next", bigint>>;
  #unprovenLines: string | undefined;
  #wanted: Known | undefined;
  #work: Promise<void> | undefined;
  #isBackedUp = false;
  #hasWarned = false;

  constructor(options: ConfigFilesOptions) {
    this.#options = options;
    this.#written = { active: options.statedVersion };
    this.#unprovenLines = options.unprovenLines;
  }

  /** Updates the files in the background. Failures are logged. */
  record(active: QuorumConfig, lastSeen: QuorumConfig | undefined): void {
    this.#wanted = { active, lastSeen };
    this.#work ??= this.#run();
  }

  /** Resolves when there is nothing left to do. */
  async drain(): Promise<void> {
    await this.#work;
  }

  async #run(): Promise<void> {
    for (let known = this.#wanted; known !== undefined; known = this.#wanted) {
      this.#wanted = undefined;
      try {
        await this.#write(known);
      } catch (error) {
        this.#warnOnce(error);
      }
    }
    this.#work = undefined;
  }

  async #write({ active, lastSeen }: Known): Promise<void> {
    // The real path, because the name may be a symlink into another directory.
    const file = realpathSync(this.#options.file);
    const folder = new Folder(publicFiles, dirname(file));
    const name = basename(file);
    if (!this.#isBackedUp) await backUp(folder, name);
    this.#isBackedUp = true;
    const isMember = active.servers.has(this.#options.sid);
    if (linesOf(active) !== this.#unprovenLines) this.#unprovenLines = undefined;
    const isProven = this.#unprovenLines === undefined;
    if (isMember && isProven && active.version > (this.#written.active ?? 0n)) {
      await this.#writeActive(folder, name, active);
      this.#written.active = active.version;
    }
    const next = `${name}.dynamic.next`;
    if (lastSeen === undefined) {
      await folder.remove(next);
    } else if (lastSeen.version !== this.#written.next) {
      await folder.replaceText(next, formatQuorumConfig(lastSeen));
    }
    this.#written.next = lastSeen?.version ?? 0n;
  }

  async #writeActive(folder: Folder, name: string, active: QuorumConfig): Promise<void> {
    const dynamicName = `${name}.dynamic.${active.version.toString(16)}`;
    // ZooKeeper writes the members without their version, which is in the name, and sorted as text.
    const lines = formatQuorumConfig(active).split("\n").slice(0, -1).sort();
    await folder.replaceText(dynamicName, lines.join("\n"));
    const bytes = readUserBytes(folder.fileOf(name));
    const { mode } = await stat(folder.fileOf(name));
    const own = active.servers.get(this.#options.sid);
    const edited = editStaticConfig(bytes, {
      file: folder.fileOf(name),
      dynamicFile: join(folder.path, dynamicName),
      hasClientAddress: own?.clientAddress !== undefined,
      hasSecureAddress: own?.secureClientAddress !== undefined,
    });
    await replaceSecret(folder, name, { bytes: edited, mode });
  }

  #warnOnce(error: unknown): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    const reason = messageOf(error);
    this.#options.logger.warn(
      "Cannot write the configuration file: membership is saved only in the data directory",
      { file: this.#options.file, reason },
    );
  }
}

/** Backs up a configuration file that lists the members itself, as it is at the start. */
async function backUp(folder: Folder, name: string): Promise<void> {
  const bytes = readUserBytes(folder.fileOf(name));
  const file = folder.fileOf(name);
  const keys = parseProperties(decodeProperties(bytes, file), file).map(({ key }) => key);
  if (keys.some((key) => findConfigKey(key)?.name === "dynamicConfigFile")) return;
  const { mode } = await stat(file);
  await replaceSecret(folder, `${name}.bak`, { bytes, mode });
}

/**
 * Replaces a file that may hold passwords. The file is never readable to more users than before,
 * not even while it is half-written.
 */
async function replaceSecret(
  folder: Folder,
  name: string,
  { bytes, mode }: { readonly bytes: Buffer; readonly mode: number },
): Promise<void> {
  const temporary = folder.fileOf(`${name}.tmp`);
  // An earlier attempt may have left a read-only one.
  await folder.remove(`${name}.tmp`);
  await writeFile(temporary, "", { mode });
  await chmod(temporary, mode);
  await folder.replaceBytes(name, bytes);
}

interface StaticConfigEdit {
  /** The name of the edited file, for messages. */
  readonly file: string;
  /** Absolute path of the file that holds the members from now on. */
  readonly dynamicFile: string;
  /** Whether this server's line in the members has a client address. */
  readonly hasClientAddress: boolean;
  /** Whether it has one for clients with TLS. @default false */
  readonly hasSecureAddress?: boolean;
}

/** Keys that belong in the dynamic file, and keys that contradict it or may do so later. */
const memberKeys = ["server.*", "group.*", "weight.*", "dynamicConfigFile", "peerType"];
const clientKeys = ["clientPort", "clientPortAddress"];
const secureKeys = ["secureClientPort", "secureClientPortAddress"];

/**
 * Edits a `zoo.cfg` after a reconfiguration: the members move to a file of their own, which
 * `zoo.cfg` then names (ZooKeeper 3.9 `editStaticConfig`). All other lines stay as they are,
 * including comments.
 *
 * @throws ConfigError when the bytes are not a properties file.
 */
export function editStaticConfig(bytes: Buffer, edit: StaticConfigEdit): Buffer {
  return editProperties(bytes, {
    file: edit.file,
    removed: new Set([
      ...memberKeys,
      ...(edit.hasClientAddress ? clientKeys : []),
      ...(edit.hasSecureAddress === true ? secureKeys : []),
    ]),
    added: { dynamicConfigFile: edit.dynamicFile },
  });
}
