/**
 * The directory of a local ensemble while this process manages it: locked, with free ports chosen,
 * with the recorded state of the ensemble, and with the data of its members. Opening it either
 * succeeds or leaves no trace.
 */
import { randomUUID } from "node:crypto";
import { readdirSync, rmSync, rmdirSync, statSync } from "node:fs";
import { rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { assertDefined, errnoOf } from "../../base/index.ts";
import { FileError, FolderInUseError, createFolder, lockFolder } from "../../system/files/index.ts";
import { PRIVATE_FILE_MODE, writeAtomically, type FolderLock } from "../../system/files/index.ts";
import { LOCAL_HOST, PortClaims, choosePorts, renewPorts } from "../../system/ports/index.ts";
import type { MemberPorts, PortBases, RecordedPorts } from "../../system/ports/index.ts";
import type { Ensemble } from "../api/index.ts";
import { OperatorError } from "../operator-error.ts";
import type { ObservedClaim } from "../plan/ensemble-observed.ts";
import { sidsOf } from "../plan/ensemble-view.ts";
import { awaitPorts } from "./await-ports.ts";
import { newEnsembleState, readEnsembleState, writeEnsembleState } from "./ensemble-state.ts";
import type { EnsembleState } from "./ensemble-state.ts";
import { memberPaths, type MemberPaths } from "./member-files.ts";

/** The ensemble to open the directory for, and its options. */
export interface LocalFolderOptions {
  readonly ensemble: Ensemble;
  /** The ensemble's directory; created when it does not exist. */
  readonly folder: string;
  /** First client port; 0 for any in a new ensemble; null for the recorded ones, or from 2181. */
  readonly clientPortBase: number | null;
  /** First port between members; 0 for any; null for the recorded ones, or from 28880. */
  readonly peerPortBase: number | null;
  /** First admin port; 0 for any. @default the recorded ones, or from 8080 */
  readonly adminPortBase?: number | undefined;
  /** The IP address of all ports but those between members. @default 127.0.0.1 */
  readonly host?: string | undefined;
  /** Called with the reason when opening takes longer. */
  readonly onWait: (reason: string) => void;
  /** Called with something that the user may not expect. */
  readonly onNote: (text: string) => void;
}

const STATE_FILE = "ensemble.json";
const LOGIN_FILE = "superuser.auth";

export class LocalFolder {
  readonly #options: LocalFolderOptions;
  readonly #lock: FolderLock;
  readonly #claims: PortClaims;
  #state: EnsembleState;
  /** The ports of all members that run or are about to. */
  readonly #ports = new Map<number, MemberPorts>();

  private constructor(
    options: LocalFolderOptions,
    { lock, claims }: { readonly lock: FolderLock; readonly claims: PortClaims },
    state: EnsembleState,
    ports: readonly MemberPorts[],
  ) {
    this.#options = options;
    this.#lock = lock;
    this.#claims = claims;
    // A new state has no identity yet.
    this.#state = { ...state, ensembleUid: state.ensembleUid ?? randomUUID() };
    this.#keepPorts(ports);
  }

  /** @throws FileError, PortError, or OperatorError LOCKED or UNSUPPORTED_CHANGE */
  static async open(options: LocalFolderOptions): Promise<LocalFolder> {
    const { ensemble, folder } = options;
    const { namespace, name } = ensemble.metadata;
    const created = createFolder(folder);
    let lock: FolderLock | null = null;
    const holder = `ensemble '${namespace}/${name}' in ${folder} (process ${process.pid})`;
    const claims = new PortClaims(options.host ?? LOCAL_HOST, holder);
    try {
      await claims.checkHost();
      lock = lockEnsembleFolder(folder);
      const found = readEnsembleState(join(folder, STATE_FILE));
      if (found !== null) checkSame(options, found);
      const state = found ?? newEnsembleState(namespace, name);
      const sizes = state.phase === null ? firstSizes(ensemble) : state.sizes;
      const recorded = state.phase === null ? [] : state.members;
      const { onWait, onNote } = options;
      const choice = { ids: sidsOf(sizes), recorded, bases: basesOf(options), onNote };
      const { wasStale: isAfterKill } = lock;
      const ports = await awaitPorts(choice, claims, { isAfterKill, onWait });
      return new LocalFolder(options, { lock, claims }, state, ports);
    } catch (error) {
      claims.close();
      lock?.release();
      if (created !== null) removeCreated(folder, created, lock !== null);
      throw error;
    }
  }

  /** The address of all ports but those between members. */
  get host(): string {
    return this.#claims.host;
  }

  /** The recorded state. */
  get state(): EnsembleState {
    return this.#state;
  }

  /** Writes the superuser's `user:password` as a file for `--auth-file`. @throws FileError */
  saveLogin(credentials: string): void {
    const file = join(this.#options.folder, LOGIN_FILE);
    writeAtomically(file, `digest:${credentials}\n`, { mode: PRIVATE_FILE_MODE });
  }

  /** Records the changed fields. @throws FileError */
  record(change: Partial<EnsembleState>): void {
    const next = { ...this.#state, ...change };
    writeEnsembleState(join(this.#options.folder, STATE_FILE), next);
    this.#state = next;
  }

  /**
   * Chooses ports for members that will be added. The next `record()` writes them down.
   *
   * @throws PortError
   */
  async reservePorts(sids: readonly number[]): Promise<void> {
    const ids = sids.filter((sid) => !this.#ports.has(sid));
    if (ids.length === 0) return;
    const choice = { ids, recorded: this.#state.members, bases: basesOf(this.#options) };
    this.#keepPorts(await choosePorts(choice, this.#claims));
  }

  /**
   * Chooses new ports for a member that does not run, because another program may have taken the
   * old ones. This only affects ports that nobody but the operator has to know.
   *
   * @throws PortError
   */
  async renewPorts(sid: number): Promise<void> {
    const choice = { ids: [sid], recorded: this.#state.members, bases: basesOf(this.#options) };
    this.#keepPorts([await renewPorts(this.portsOf(sid), choice, this.#claims)]);
  }

  /** Whether ports were chosen for a member. */
  hasPorts(sid: number): boolean {
    return this.#ports.has(sid);
  }

  /** Returns the ports of a member that has some. */
  portsOf(sid: number): MemberPorts {
    return assertDefined(this.#ports.get(sid), "Ports are chosen before anybody asks for them");
  }

  pathsOf(sid: number): MemberPaths {
    return memberPaths(this.#options.folder, sid);
  }

  /**
   * Returns the data directories of all present and former members, in place of volume claims. The
   * directories need no marks of their owner, because the recorded state lies beside them.
   */
  findClaims(): Map<number, ObservedClaim> {
    const { phase, ensembleUid } = this.#state;
    const mark = phase === null ? null : ensembleUid;
    const names = readdirSync(this.#options.folder);
    const claims = names.flatMap((name): [number, ObservedClaim][] => {
      const sid = Number(/^member-([1-9][0-9]{0,3})$/u.exec(name)?.[1] ?? 0);
      const uid = sid === 0 ? null : inodeOf(this.pathsOf(sid).dataFolder);
      if (uid === null) return [];
      const claim = {
        name: join(name, "data"),
        uid,
        state: "bound",
        growth: "none",
        firstSid: 1,
      } as const;
      return [[sid, { ...claim, ensembleUid: mark }]];
    });
    return new Map(claims);
  }

  /** Deletes the data of a member if it is still the data of `uid`. @throws OperatorError */
  async deleteClaim(sid: number, uid: string): Promise<void> {
    const { dataFolder } = this.pathsOf(sid);
    if (inodeOf(dataFolder) !== uid) return;
    try {
      await rm(dataFolder, { recursive: true, force: true });
    } catch (error) {
      throw FileError.from(error, "delete", dataFolder);
    }
  }

  /** Releases the directory and its ports. */
  close(): void {
    this.#claims.close();
    this.#lock.release();
  }

  #keepPorts(ports: readonly MemberPorts[]): void {
    for (const one of ports) this.#ports.set(one.id, one);
    const all = new Map<number, RecordedPorts>(this.#state.members.map((one) => [one.id, one]));
    for (const one of ports) all.set(one.id, one);
    // Client ports that the user has newly asked for may have belonged to a former member.
    for (const { id, clientPort } of this.#state.members) {
      if (ports.some((one) => one.id !== id && one.clientPort === clientPort)) all.delete(id);
    }
    const members = [...all.values()].sort((a, b) => a.id - b.id);
    this.#state = { ...this.#state, members };
  }
}

/** Undoes `createFolder()`. Another run may have locked `folder`, or created one beside it. */
function removeCreated(folder: string, topmost: string, wasLocked: boolean): void {
  try {
    if (wasLocked) rmSync(folder, { recursive: true });
    else rmdirSync(folder);
    for (let path = folder; path !== topmost; path = dirname(path)) rmdirSync(dirname(path));
  } catch {
    // The directory is in use. The caller reports why the start failed.
  }
}

/** Returns the inode, which distinguishes a directory from a recreated one; null if missing. */
function inodeOf(folder: string): string | null {
  try {
    return String(statSync(folder).ino);
  } catch (error) {
    if (errnoOf(error) === "ENOENT") return null;
    throw FileError.from(error, "read", folder);
  }
}

/** Returns the sizes with which a new ensemble begins. */
function firstSizes({ spec }: Ensemble): EnsembleState["sizes"] {
  return { members: spec.replicas, observers: 0 };
}

function checkSame({ ensemble, folder }: LocalFolderOptions, found: EnsembleState): void {
  const { name, namespace } = ensemble.metadata;
  if (found.name === name && found.namespace === namespace) return;
  throw new OperatorError(
    "UNSUPPORTED_CHANGE",
    `Cannot use ${folder}: it has the data of ensemble ` +
      `'${found.namespace}/${found.name}', not of '${namespace}/${name}'`,
  );
}

/** Returns where to look for ports. The specification's Prometheus port is the first member's. */
function basesOf(options: LocalFolderOptions): PortBases {
  const { ensemble, clientPortBase, peerPortBase, adminPortBase = null } = options;
  const { config } = ensemble.spec;
  const key = "metricsProvider.httpPort";
  const metrics = config[key] ?? config[`zookeeper.${key}`];
  return {
    client: clientPortBase,
    peer: peerPortBase,
    admin: adminPortBase,
    metrics: metrics === undefined ? null : Number(metrics),
  };
}

/**
 * Takes the lock of `folder`, which must exist, for this process.
 *
 * @throws OperatorError LOCKED when another process holds it; FILE_ACCESS when the directory cannot
 * be written.
 */
export function lockEnsembleFolder(folder: string): FolderLock {
  try {
    return lockFolder(folder, "lock");
  } catch (error) {
    if (!(error instanceof FolderInUseError)) throw FileError.from(error, "lock", folder);
    const who = error.pid === null ? "" : ` (process ${error.pid})`;
    throw new OperatorError(
      "LOCKED",
      `Cannot use ${folder}: another 'ensemble up'${who} is running this ensemble`,
    );
  }
}
