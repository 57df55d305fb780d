/**
 * Three members as far as a move can tell: a quorum of files makes the rules, each member applies
 * them in its own time, and a revoked session ends later still. Its data is a list of writes.
 */
import { closedCopies, parseTenancy, rulesOfFile } from "../../../../src/config/index.ts";
import type { Tenancy, TenancyRules, Tenant } from "../../../../src/config/index.ts";
import type { ObservedReport } from "../../../../src/operator/plan/ensemble-observed.ts";
import { USER } from "./move-site.ts";

/** The steps until each member has a new file, and until it has applied new rules. */
const FILE_STEPS = [1, 2, 12];
const APPLY_STEPS = [0, 1, 6];
const SWEEP_STEPS = 3;
const ELECTION_STEPS = 10;
const NO_TENANTS = "closeRoot=false";

/** What a client proves: a password, or the id of a certificate. */
export type Proof = string;

interface Recorded {
  readonly zxid: bigint;
  readonly tenant?: Tenant | undefined;
  readonly rules?: TenancyRules;
}

const tenantIn = ({ tenants }: Tenancy) => tenants.find(({ name }) => name === USER);

export class ModelEnsemble {
  writes: number[] = [];
  /** The session that has the lock. */
  holder: Proof | undefined;
  isOld = false;
  isTaken = false;
  /** A member that serves, but does not answer the operator. */
  silent: number | undefined;
  #leader = 1;
  #electionSteps = 0;
  /** The latest is first. One entry for each step. */
  readonly #files: Tenancy[] = [];
  readonly #rules: Recorded[] = [];

  step(file: string | undefined): void {
    this.#files.unshift(parseTenancy(file ?? NO_TENANTS, ""));
    this.#electionSteps = Math.max(0, this.#electionSteps - 1);
    const last = this.#rules[0] ?? { zxid: 1n };
    this.#rules.unshift(this.isServing ? succeed(last, this.#fileAt(2)) : last);
    const mayStay = this.#rules.slice(0, SWEEP_STEPS).some((one) => proves(one, this.holder));
    if (this.isServing && !mayStay) this.holder = undefined;
  }

  get isServing(): boolean {
    return this.#electionSteps === 0;
  }

  failOver(): void {
    this.#leader = 3 - this.#leader;
    this.#electionSteps = ELECTION_STEPS;
  }

  /** Returns a function that restores the present data. The members then find their file. */
  save(): () => void {
    const writes = [...this.writes];
    const saved = this.#rules[0]!;
    return () => {
      this.writes = [...writes];
      this.holder = undefined;
      this.#rules.fill(succeed(saved, this.#fileAt(2)));
    };
  }

  /** Whether any member admits the client. */
  admits(proof: Proof): boolean {
    return this.isServing && [1, 2, 3].some((sid) => proves(this.#appliedAt(sid), proof));
  }

  reports(): Map<number, ObservedReport> {
    const sids = [1, 2, 3].filter((sid) => sid !== this.silent);
    return new Map(sids.map((sid) => [sid, this.#reportOf(sid)]));
  }

  #reportOf(sid: number): ObservedReport {
    const { zxid = 0n, tenant, rules } = this.#appliedAt(sid) ?? {};
    const [copy] = rules?.copies ?? [];
    const leads = this.isServing && sid === this.#leader;
    const tenants = [tenant ?? []].flat().map(({ name, path, revision = null }) => ({
      ...{ name, znodes: 1 + this.writes.length, bytes: path.length, outdatedConnections: 0 },
      revision: tenantIn(this.#fileAt(sid))?.revision === revision ? revision : null,
      isCopy: copy !== undefined && !this.isTaken,
      state: this.isTaken || copy?.isClosed ? ("PathTaken" as const) : ("Ready" as const),
    }));
    return {
      ...{ zxid, epoch: 1, lag: 0, configVersion: 0n, voters: [1, 2, 3], tenants },
      ...{ isSynced: this.isServing, ensembleUid: null, diskProblem: null },
      role: this.isServing ? (leads ? "leader" : "follower") : "none",
      areWritesStopped: this.isOld ? undefined : false,
      ...(leads && { learners: [1, 2, 3].filter((one) => one !== sid) }),
    };
  }

  #appliedAt(sid: number) {
    return this.#rules[APPLY_STEPS[sid - 1]!];
  }

  #fileAt(sid: number): Tenancy {
    return this.#files[FILE_STEPS[sid - 1]!] ?? parseTenancy(NO_TENANTS, "");
  }
}

function succeed(last: Recorded, file: Tenancy): Recorded {
  const next = rulesOfFile(file);
  if (next.fileHash === last.rules?.fileHash) return last;
  const copies = [...closedCopies(last.rules, next), ...(next.copies ?? [])];
  return { zxid: last.zxid + 1n, tenant: tenantIn(file), rules: { ...next, copies } };
}

function proves(recorded: Recorded | undefined, proof: Proof | undefined): boolean {
  const { tenant, rules } = recorded ?? {};
  if (tenant === undefined || proof === undefined || rules?.copies?.[0]?.isClosed) return false;
  return [tenant, ...(tenant.logins ?? [])].some(({ password, previousPassword, identities }) =>
    [password, previousPassword, ...identities.map(({ id }) => id)].includes(proof),
  );
}
