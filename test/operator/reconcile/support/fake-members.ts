/**
 * Simulates the members of one ensemble without servers: their data, the membership and the leader.
 * Step by step they do what members do: form once, elect, catch up, and refuse a reconfiguration
 * that is based on an old membership. Also counts how often the voters lose their quorum.
 */

import { hashText } from "../../../../src/base/index.ts";
import type { Tenant } from "../../../../src/config/index.ts";
import { OperatorError, operatorDigest } from "../../../../src/operator/index.ts";
import type { ReasonOf } from "../../../../src/operator/api/conditions.ts";
import type {
  ImportReading,
  Membership,
  ObservedReport,
  ReportedStaging,
  ReportedTenant,
} from "../../../../src/operator/plan/ensemble-observed.ts";
import type {
  EnsembleTarget,
  ImportSource,
  MemberAccess,
} from "../../../../src/operator/members/member-access.ts";
import { canConnect, dialsPlain, reportTls, type FakeTls } from "./fake-tls.ts";

interface Volume {
  ensembleUid: string | null;
  /** Whether the volume has all data. */
  isComplete: boolean;
  /** Whether its server may form an ensemble from it, decided by its settings at the start. */
  mayFound: boolean;
}

/** The settings that a member's pod gets from its ConfigMap. */
export interface MemberSettings {
  readonly ensembleUid: string;
  readonly founders: readonly number[];
  /** The identity of copied volumes, which keep their data. @default none */
  readonly copyOf?: string | undefined;
  /** The member that begins alone with restored data. @default none */
  readonly survivor?: number;
  /** The digest of the settings. */
  readonly digest: string;
  /** Whether changed settings wait for a restart of the member. @default false */
  readonly awaitRestart?: boolean;
  readonly tls: FakeTls;
  /** The step of SASL between servers, which changes only at a start. @default 0 */
  readonly saslStep?: number;
  /** It changes only at a start, too. @default false */
  readonly hasExternalPort?: boolean;
  /** Undefined without tenancy, and null while their file is missing. */
  readonly tenants?: readonly (Tenant & { readonly isCopy?: boolean })[] | null | undefined;
  readonly image?: string | undefined;
  /** The main one comes first. */
  readonly operatorDigests?: readonly string[] | undefined;
}

/** The identity of servers of another ensemble. They do not report it. */
const ELSEWHERE = "elsewhere";

export class FakeMembers implements MemberAccess {
  /** The last transaction. */
  zxid = 100n;
  /** False for members of 0.6.0. */
  canStopWrites = true;
  readonly refusingWrites = new Set<number>();
  committed: Membership | null = null;
  /** Whether the leader's pod is ready. */
  leaderServes = true;
  /** The port on which members listen for clients, as recorded on their volumes. */
  clientPort = 2181;
  leader: number | null = null;
  epoch = 0;
  /** The number of elections without a hand-over. */
  elections = 0;
  /** How often a formed ensemble has lost its quorum. */
  quorumLosses = 0;
  /** How often members have formed an ensemble. */
  foundings = 0;
  /** How often the operator has asked for the membership. */
  membershipReadings = 0;
  /** The changes that members were asked for and accepted, in order. */
  readonly deeds: string[] = [];
  /** The releases that members report, by image. Members with other images report none. */
  readonly releases = new Map<string | undefined, string>();
  /** Members that serve, but do not answer the operator. */
  readonly silent = new Set<number>();
  /** Whether members refuse all changes. */
  refuses = false;
  /** Members that do not serve, though their process runs. */
  readonly stuck = new Set<number>();
  /** Members that ignore settings that are written while they run. */
  readonly inattentive = new Set<number>();
  /** Members that need a restart for any changed setting. */
  readonly inflexible = new Set<number>();
  /** The ids of the keys that the disks of all members need. */
  diskKeys: readonly string[] = [];
  /** Whether logins between members fail, as without a KDC. */
  failsLogins = false;
  /** What the leader reports of the memory for data. */
  dataRoom: ObservedReport["dataRoom"];
  /** The alerts by member; undefined for members that do not evaluate themselves. */
  alerts: Record<number, ObservedReport["alerts"]> = {};
  /** How often a member has started. */
  starts = 0;
  /** Members that could not have connected to another one at some moment, such as "1 to 2". */
  readonly refusedPairs: string[] = [];
  /** Members whose link to the leader has no TLS. */
  readonly plainLearners = new Set<number>();
  /** What members report about a tenant, by name, unless it is ready and unused. */
  tenantReports: Record<string, Partial<ReportedTenant>> = {};
  /** Whether the members' version has fences. */
  knowsFences = true;
  /** The images of 0.6.0, which read one digest of the operator at their start. */
  readonly withoutRotation = new Set<string | undefined>();
  /** How often the operator has logged in with a password that an answering member refuses. */
  lockouts = 0;
  readonly #fenced = new Map<number, string[]>();
  readonly #staged = new Map<number, ReportedStaging>();
  readonly #volumes = new Map<number, Volume>();
  readonly #old = new Set<number>();
  /** Why the old servers cannot be joined. `importLogin` has the login of the last attempt. */
  importProblem: ReasonOf<"Imported"> | null = null;
  importLogin: string | null = null;
  readonly #alive = new Map<number, MemberSettings>();
  #hadQuorum = false;

  /** The ids of the members whose process runs, in ascending order. */
  get alive(): number[] {
    return [...this.#alive.keys()].sort((left, right) => left - right);
  }

  /** Whether the pod of a member is ready. */
  isReady(sid: number): boolean {
    return this.isServing(sid) && (sid !== this.leader || this.leaderServes);
  }

  /** Whether a member serves clients. */
  isServing(sid: number): boolean {
    return this.#alive.has(sid) && this.leader !== null && this.#isSynced(sid);
  }

  /** Starts servers of another ensemble, with ids from 1. They have no pods. */
  beginElsewhere(count: number): void {
    const old = Array.from({ length: count }, (_, index) => index + 1);
    for (const sid of old) {
      this.#old.add(sid);
      this.#alive.set(sid, {
        ensembleUid: ELSEWHERE,
        founders: [],
        digest: "",
        tls: { stage: "Off" },
      });
      this.#volumes.set(sid, { ensembleUid: ELSEWHERE, isComplete: true, mayFound: false });
    }
    this.committed = { version: 1n, voters: old, observers: [] };
    this.#elect();
  }

  /** Starts the member of a new pod. */
  start(sid: number, settings: MemberSettings): void {
    this.starts += 1;
    this.refusingWrites.delete(sid);
    this.#load(sid, settings);
    this.#link([sid]);
    const volume = this.#volumeOf(sid);
    if (volume.ensembleUid === settings.copyOf) volume.ensembleUid = settings.ensembleUid;
    volume.mayFound = volume.ensembleUid === null && settings.founders.includes(sid);
    if (!settings.survivor || this.hasData(sid, settings.ensembleUid)) return;
    for (const [other, { ensembleUid }] of this.#volumes)
      if (ensembleUid !== settings.ensembleUid) this.wipe(other);
    if (sid !== settings.survivor) return;
    this.#volumes.set(sid, {
      ensembleUid: settings.ensembleUid,
      isComplete: true,
      mayFound: false,
    });
    this.committed = { version: 1n, voters: [sid], observers: [] };
  }

  /** Lets a member stage the data of a restore, or drop it if no identity is ordered. */
  stage(sid: number, ensembleUid: string | undefined, download: () => boolean): void {
    const staged = this.#staged.get(sid);
    if (ensembleUid === undefined) this.#staged.delete(sid);
    else if (staged?.ensembleUid !== ensembleUid || !staged.isWhole)
      this.#staged.set(sid, { ensembleUid, isWhole: download(), problem: null });
  }

  /** Lets a member serve its staged data, if that is for the identity in these settings. */
  switchOver(sid: number, settings: MemberSettings): void {
    const { ensembleUid } = settings;
    const staged = this.#staged.get(sid);
    if (staged?.ensembleUid !== ensembleUid || !staged.isWhole) return;
    this.#staged.delete(sid);
    this.#volumes.set(sid, { ensembleUid, isComplete: true, mayFound: false });
    this.#load(sid, { ...this.#alive.get(sid), ...settings });
  }

  hasData(sid: number, ensembleUid: string): boolean {
    return this.#volumes.get(sid)?.ensembleUid === ensembleUid;
  }

  /** Gives a running member other settings. */
  mount(sid: number, { digest, tls, tenants: mounted, operatorDigests }: MemberSettings): void {
    const settings = this.#alive.get(sid);
    if (settings === undefined || this.inattentive.has(sid)) return;
    const isOther = digest !== settings.digest;
    const isFixed = this.withoutRotation.has(settings.image);
    const isStale = isFixed && operatorDigests?.[0] !== settings.operatorDigests?.[0];
    const awaitRestart = settings.awaitRestart || isStale || (isOther && this.inflexible.has(sid));
    const tenants = settings.tenants === undefined ? undefined : (mounted ?? settings.tenants);
    this.#load(sid, {
      ...settings,
      digest,
      tls,
      tenants,
      awaitRestart,
      ...(!isFixed && { operatorDigests }),
    });
  }

  /** Returns the running members that refuse a password of the operator. */
  refusing(password: string): number[] {
    return this.alive.filter((sid) => {
      const { image, operatorDigests: all } = this.#alive.get(sid)!;
      const digests = this.withoutRotation.has(image) ? all?.slice(0, 1) : all;
      return digests?.includes(operatorDigest(password)) === false;
    });
  }

  #logIn({ adminPassword }: EnsembleTarget): void {
    if (this.refusing(adminPassword).some((sid) => !this.silent.has(sid))) this.lockouts += 1;
  }

  /** Whether every serving member accepts a tenant's password. */
  accept(user: string, password: string): boolean {
    const fits = (one: Pick<Tenant, "name" | "password" | "previousPassword">): boolean =>
      one.name === user && [one.password, one.previousPassword].includes(password);
    const serving = this.alive.filter((sid) => this.isServing(sid));
    return serving.every((sid) =>
      this.#alive.get(sid)?.tenants?.some((one) => fits(one) || one.logins?.some(fits)),
    );
  }

  hasExternalPort(sid: number): boolean {
    return this.#alive.get(sid)?.hasExternalPort === true;
  }

  /** Returns the TLS that a running member has in force. */
  tlsOf(sid: number): FakeTls {
    return this.#alive.get(sid)!.tls;
  }

  #load(sid: number, settings: MemberSettings): void {
    this.#alive.set(sid, settings);
    for (const [other, { tls, saslStep = 0 }] of this.#alive) {
      const isNeighbour = Math.abs(saslStep - (settings.saslStep ?? 0)) <= 1;
      const fit = isNeighbour && canConnect(settings.tls, tls) && canConnect(tls, settings.tls);
      if (!fit) this.refusedPairs.push(`${sid} to ${other}`);
    }
  }

  /** Connects members to the leader again. */
  #link(sids: readonly number[]): void {
    for (const sid of sids) {
      if (sid !== this.leader && dialsPlain(this.tlsOf(sid))) this.plainLearners.add(sid);
      else this.plainLearners.delete(sid);
    }
  }

  /** Stops the member of a pod that is gone. If it was the leader, the others elect another one. */
  stop(sid: number): void {
    this.plainLearners.delete(sid);
    if (!this.#alive.delete(sid) || this.leader !== sid) return;
    this.leader = null;
    this.elections += 1;
    this.step();
  }

  /** Empties the volume of a member, whose server keeps running. */
  wipe(sid: number): void {
    this.#volumes.set(sid, { ensembleUid: null, isComplete: false, mayFound: false });
  }

  forgetVolume(sid: number): void {
    this.#volumes.delete(sid);
  }

  /** Lets members form an ensemble, elect a leader and catch up. */
  step(): void {
    this.#found();
    this.#elect();
    if (this.leader === null) return;
    for (const [sid, { ensembleUid }] of this.#alive) {
      const volume = this.#volumeOf(sid);
      if (volume.ensembleUid === null) volume.ensembleUid = ensembleUid;
      else if (volume.ensembleUid === ensembleUid) volume.isComplete = true;
    }
  }

  readReleases({ members }: EnsembleTarget): Promise<ReadonlyMap<number, string>> {
    const answers = members.flatMap(({ sid }): [number, string][] => {
      const release = this.releases.get(this.#alive.get(sid)?.image);
      return release === undefined || this.silent.has(sid) ? [] : [[sid, release]];
    });
    return Promise.resolve(new Map(answers));
  }

  readReports({ members, imported }: EnsembleTarget): Promise<ReadonlyMap<number, ObservedReport>> {
    const all = [...members, ...(imported?.servers ?? [])];
    const asked = all.filter(({ sid }) => this.#alive.has(sid) && !this.silent.has(sid));
    return Promise.resolve(new Map(asked.map(({ sid }) => [sid, this.#report(sid)])));
  }

  readMembership(target: EnsembleTarget): Promise<Membership | null> {
    const { ensemble, members, imported } = target;
    this.#logIn(target);
    this.membershipReadings += 1;
    const { committed, clientPort, leader } = this;
    const asked = [...members.map((one) => one.clientPort), ensemble.spec.service.client.port];
    const isFound = asked.includes(clientPort) || imported !== null;
    if (leader === null || committed === null || !isFound) return Promise.resolve(null);
    const sids = [...committed.voters, ...committed.observers];
    const clientPorts = new Map(sids.map((sid) => [sid, clientPort]));
    return Promise.resolve({ ...committed, clientPorts });
  }

  readImport({ servers, credentials }: ImportSource): Promise<ImportReading> {
    this.importLogin = credentials;
    if (this.importProblem !== null) {
      const message = "They cannot be joined as they are";
      return Promise.resolve({ kind: "problem", reason: this.importProblem, message });
    }
    const found = [...this.#old].map((sid, index) => {
      const line = `server.${sid}=old${sid}:2888:3888:participant;2181`;
      return { sid, address: servers[index] ?? "", line };
    });
    return Promise.resolve({ kind: "servers", servers: found });
  }

  addMember(
    _target: EnsembleTarget,
    { sid, role, fromVersion }: { sid: number; role: string; fromVersion: bigint },
  ): Promise<void> {
    return this.#change(`add ${sid} as ${role}`, fromVersion, ({ voters, observers }) => ({
      voters: role === "participant" ? [...voters, sid] : voters,
      observers: role === "observer" ? [...observers, sid] : observers,
    }));
  }

  removeMember(
    _target: EnsembleTarget,
    { sid, fromVersion }: { sid: number; fromVersion: bigint },
  ): Promise<void> {
    return this.#change(`remove ${sid}`, fromVersion, ({ voters, observers }) => ({
      voters: voters.filter((one) => one !== sid),
      observers: observers.filter((one) => one !== sid),
    }));
  }

  /** The ids that the operator has asked the leader to serve. */
  readonly invited = new Set<number>();

  invite(_target: EnsembleTarget, joining: readonly { sid: number }[]): Promise<void> {
    for (const { sid } of joining) this.invited.add(sid);
    return Promise.resolve();
  }

  takeOver(
    _target: EnsembleTarget,
    change: Parameters<MemberAccess["takeOver"]>[1],
  ): Promise<void> {
    const { joining, leaving, fromVersion } = change;
    const come = joining.map(({ sid }) => sid);
    const deed = `take over with ${come.join(",")} from ${leaving.join(",")}`;
    const exchange = (sids: readonly number[], role: string): number[] => [
      ...sids.filter((sid) => !leaving.includes(sid)),
      ...joining.filter((one) => one.role === role).map(({ sid }) => sid),
    ];
    return this.#change(deed, fromVersion, ({ voters, observers }) => ({
      voters: exchange(voters, "participant"),
      observers: exchange(observers, "observer"),
    }));
  }

  /** The fake members report no clients, so the planner never asks for this. */
  shedClients(): Promise<void> {
    return Promise.reject(refusal());
  }

  turnWrites(_target: EnsembleTarget, { kind, sid }: { kind: string; sid: number }): Promise<void> {
    if (this.refuses) return Promise.reject(refusal());
    if (kind === "stopWrites") this.refusingWrites.add(sid);
    else this.refusingWrites.delete(sid);
    return Promise.resolve();
  }

  /** Returns whether a client's write was acknowledged. */
  write(): boolean {
    if (this.leader === null || this.refusingWrites.has(this.leader)) return false;
    this.zxid += 1n;
    return true;
  }

  fencePod(_target: EnsembleTarget, { by, uid }: { by: number; uid: string }): Promise<void> {
    if (this.refuses) return Promise.reject(refusal());
    this.deeds.push(`fence by ${by}`);
    this.#fenced.set(by, [...(this.#fenced.get(by) ?? []), uid]);
    return Promise.resolve();
  }

  transferLeadership(
    target: EnsembleTarget,
    { from, to }: { from: number; to: number },
  ): Promise<void> {
    this.#logIn(target);
    if (this.refuses || this.leader !== from) return Promise.reject(refusal());
    this.deeds.push(`lead ${to}`);
    this.leader = to;
    this.#link(this.alive.filter((sid) => !this.#old.has(sid)));
    this.epoch += 1;
    return Promise.resolve();
  }

  #change(
    deed: string,
    fromVersion: bigint,
    next: (membership: Membership) => Omit<Membership, "version">,
  ): Promise<void> {
    const { committed } = this;
    const isRefused = this.refuses || this.leader === null || committed?.version !== fromVersion;
    if (isRefused) return Promise.reject(refusal());
    this.deeds.push(deed);
    this.committed = { ...next(committed), version: committed.version + 1n };
    this.#elect();
    return Promise.resolve();
  }

  /** Forms an ensemble if most founders have empty volumes, even if there is one already. */
  #found(): void {
    const [settings] = this.#alive.values();
    const founders = settings?.founders ?? [];
    const empty = founders.filter((sid) => this.#alive.has(sid) && this.#volumeOf(sid).mayFound);
    if (settings === undefined || empty.length * 2 <= founders.length) return;
    this.foundings += 1;
    this.committed = { version: 1n, voters: founders, observers: [] };
    for (const sid of empty) {
      const { ensembleUid } = settings;
      this.#volumes.set(sid, { ensembleUid, isComplete: true, mayFound: false });
    }
  }

  #elect(): void {
    if (this.committed === null) return;
    const { voters } = this.committed;
    const able = voters.filter((sid) => this.#alive.has(sid) && this.#isSynced(sid));
    if (able.length * 2 <= voters.length) {
      this.leader = null;
      if (this.#hadQuorum) this.quorumLosses += 1;
      this.#hadQuorum = false;
      return;
    }
    this.#hadQuorum = true;
    if (this.leader !== null && able.includes(this.leader)) return;
    this.leader = Math.max(...able);
    this.#link(this.alive.filter((sid) => !this.#old.has(sid)));
    this.epoch += 1;
  }

  #report(sid: number): ObservedReport {
    const { ensembleUid } = this.#volumeOf(sid);
    const isVoter = this.committed?.voters.includes(sid) === true;
    const isServing = this.isServing(sid);
    const role = sid === this.leader ? "leader" : isVoter ? "follower" : "observer";
    const plain = [...this.plainLearners].filter((one) => sid === one || sid === this.leader);
    const hasTls = !this.#old.has(sid);
    return {
      tls: hasTls ? reportTls(this.tlsOf(sid), plain.length) : undefined,
      role: isServing ? role : "none",
      zxid: this.zxid,
      areWritesStopped: this.canStopWrites ? this.refusingWrites.has(sid) : undefined,
      finalZxid: sid === this.leader && this.refusingWrites.has(sid) ? this.zxid : undefined,
      epoch: this.epoch,
      lag: isServing ? 0 : null,
      configVersion: this.committed?.version ?? 0n,
      voters: this.committed?.voters ?? null,
      isSynced: isServing,
      ensembleUid: this.#old.has(sid) ? null : ensembleUid,
      alerts: this.alerts[sid],
      ...(sid === this.leader && { learners: this.alive.filter((one) => one !== sid) }),
      dataRoom: sid === this.leader ? this.dataRoom : undefined,
      diskProblem: null,
      fenced: this.knowsFences && !this.#old.has(sid) ? (this.#fenced.get(sid) ?? []) : undefined,
      staged: this.#old.has(sid) ? undefined : (this.#staged.get(sid) ?? null),
      diskKeys: this.diskKeys,
      hasExternalPort: this.hasExternalPort(sid),
      tenants: this.#tenantsOf(sid),
      saslStep: this.#alive.get(sid)?.saslStep,
      ...(this.#old.has(sid) ? {} : { settings: this.#settingsOf(sid) }),
    };
  }

  #tenantsOf(sid: number): ObservedReport["tenants"] {
    const { tenants } = this.#alive.get(sid) ?? {};
    if (tenants === undefined) return undefined;
    const unused = { state: "Ready", znodes: 1, bytes: 5, outdatedConnections: 0 } as const;
    return (tenants ?? []).map(({ name, revision = null, isCopy = false }) => {
      return { name, revision, isCopy, ...unused, ...this.tenantReports[name] };
    });
  }

  #settingsOf(sid: number): ObservedReport["settings"] {
    const {
      digest = "",
      awaitRestart = false,
      image,
      operatorDigests: all,
    } = this.#alive.get(sid) ?? {};
    const hashes = all?.map((one) => hashText(one));
    const operatorDigests = this.withoutRotation.has(image) ? undefined : hashes;
    return { digest, awaitsRestart: awaitRestart, operatorDigests };
  }

  #isSynced(sid: number): boolean {
    const isRefused = this.failsLogins && (this.#alive.get(sid)?.saslStep ?? 0) >= 2;
    return this.#volumeOf(sid).isComplete && !this.stuck.has(sid) && !isRefused;
  }

  #volumeOf(sid: number): Volume {
    const volume = this.#volumes.get(sid);
    if (volume !== undefined) return volume;
    this.wipe(sid);
    return this.#volumeOf(sid);
  }
}

function refusal(): OperatorError {
  return new OperatorError("MEMBERS_REFUSED", "The membership is another by now");
}
