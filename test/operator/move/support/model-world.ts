/**
 * A `MoveSite` with modelled members and copiers. At each step, the team's clients try every login
 * that they have ever had at every ensemble, write wherever they get in, and take the lock there.
 */
import { expect, onTestFinished } from "vitest";
import type { KubeObject } from "../../../../src/kube/index.ts";
import { readClaim } from "../../../../src/operator/objects/tenant-claims.ts";
import type { Json } from "../../../kube/support/fake-api-server.ts";
import { openFixture, type Fixture } from "../../../kube/support/fixture.ts";
import { unguardedWrites } from "../../../kube/support/preconditions.ts";
import { settle } from "../../../support/fake-timers.ts";
import { ModelEnsemble, type Proof } from "./model-ensemble.ts";
import { MoveSite, argsOf } from "./move-site.ts";

const STEP_MS = 250;
const STEPS_MAX = 2500;
const NAMES = ["east", "west", "north"] as const;

type Name = (typeof NAMES)[number];

export const LOGINS = { logins: [{ name: "batch", access: "ReadWrite", passwordGeneration: 1 }] };
export const CERTIFICATE = "CN=shop";

interface Copier {
  readonly source: ModelEnsemble;
  readonly target: ModelEnsemble;
  readonly files: Readonly<Record<string, string>>;
  isFinished: boolean;
}

export class ModelWorld {
  readonly site: MoveSite;
  readonly ensembles = {
    east: new ModelEnsemble(),
    west: new ModelEnsemble(),
    north: new ModelEnsemble(),
  };
  readonly proofs = new Set<Proof>([CERTIFICATE]);
  /** The acknowledged writes. */
  readonly writes: number[] = [];
  /** Whether copiers ever find both sides equal. */
  canVerify = true;
  /** Whether a client that is cut off still has its session at the source. */
  hasSilentHolder = false;
  /** Why the target refuses a znode. */
  refusal: string | null = null;
  /** Whether copiers answer at all. */
  copiersAnswer = true;
  /** Whether Kubernetes runs the pods of new Jobs. */
  startsPods = true;
  readonly #fixture: Fixture;
  readonly #copiers = new Map<string, Copier>();

  private constructor(fixture: Fixture) {
    this.#fixture = fixture;
    this.site = new MoveSite({
      ...fixture,
      members: {
        readReports: ({ ensemble }) =>
          Promise.resolve(this.ensembles[ensemble.metadata.name as Name].reports()),
      },
      ask: (pod, path) =>
        this.copiersAnswer
          ? Promise.resolve(this.#answer(pod, path))
          : new Promise(() => undefined),
    });
  }

  /** The team is ready on `east`, and has written there. All three ensembles grant it. */
  static async open(spec: Json = {}, prepare?: (world: ModelWorld) => void): Promise<ModelWorld> {
    const fixture = await openFixture();
    const world = new ModelWorld(fixture);
    onTestFinished(async () => {
      await world.site.stopOperator();
      await fixture.close();
      expect(unguardedWrites(fixture.server.requests)).toEqual([]);
    });
    for (const name of NAMES) world.grant(name, {});
    prepare?.(world);
    world.site.claim("east", spec);
    world.site.startOperator();
    await world.whenHome("east");
    return world;
  }

  grant(name: Name, more: Json | null, status: Json = {}): void {
    const grant = more && { path: `/${name}/shop`, identities: [`x509:${CERTIFICATE}`], ...more };
    const usual = { connectString: `${name}:2181`, ensembleUid: name };
    this.site.putEnsemble(name, grant, { ...usual, ...status });
  }

  /** Waits until the clients write at this ensemble, and checks that it has all their writes. */
  async whenHome(name: Name): Promise<void> {
    const { site } = this;
    const ensemble = this.ensembles[name];
    await this.until(() => site.phase === "Ready" && ensemble.holder !== undefined);
    expect(site.status).toMatchObject({ ensemble: { name }, path: `/${name}/shop` });
    expect(site.secret()["ENSEMBLE_SERVER"]).toBe(`${name}:2181/${name}/shop`);
    expect(ensemble.admits(site.secret()["password"]!)).toBe(true);
    expect(ensemble.writes).toEqual(this.writes);
    expect([site.status.move, site.server.all("jobs")]).toEqual([undefined, []]);
  }

  whenStep(step: string): Promise<void> {
    return this.until(() => this.site.status.move?.step === step);
  }

  async until(isSo: () => boolean): Promise<void> {
    for (let count = 0; !isSo(); count++) {
      if (count === STEPS_MAX) throw new Error(`Never so: ${JSON.stringify(this.site.status)}`);
      await this.step();
    }
  }

  async pass(seconds: number): Promise<void> {
    for (let count = 0; count < (seconds * 1000) / STEP_MS; count++) await this.step();
  }

  /** Lets a long time pass in few steps. */
  async hurry(seconds: number): Promise<void> {
    for (let count = 0; count < seconds / 5; count++) {
      await this.step();
      await settle();
      this.#fixture.timers.advanceSync(5000 - STEP_MS);
    }
  }

  async restartOperatorAfter(seconds: number): Promise<void> {
    await this.site.stopOperator();
    this.#fixture.timers.advanceSync(seconds * 1000);
    this.site.startOperator();
  }

  async step(): Promise<void> {
    await settle();
    const { site } = this;
    site.collectGarbage();
    for (const name of NAMES) this.ensembles[name].step(site.fileOf(name));
    this.#runCopiers();
    this.#runClients();
    this.#fixture.timers.advanceSync(STEP_MS);
  }

  #runClients(): void {
    const { site } = this;
    for (const name of ["app-ensemble", "app-ensemble.batch"])
      this.proofs.add(site.secret(name)["password"] ?? CERTIFICATE);
    const home = site.object && readClaim(site.object).home.name;
    for (const name of NAMES) {
      const ensemble = this.ensembles[name];
      const proof = [...this.proofs].find((one) => ensemble.admits(one));
      if (proof === undefined) continue;
      // A deleted claim's logins take a moment to be revoked.
      if (home !== undefined) expect(name, "The side that admits a client").toBe(home);
      ensemble.holder ??= proof;
      ensemble.writes.push(this.writes.push(this.writes.length + 1));
    }
    const held = NAMES.filter((name) => this.ensembles[name].holder !== undefined);
    expect(held.length, `The lock is held on ${held.join(" and ")}`).toBeLessThan(2);
  }

  /** A copier outlives its pod, as on a lost node, and is always a write behind. */
  #runCopiers(): void {
    for (const job of this.startsPods ? this.site.startableJobs() : []) {
      const [, , from, to] = argsOf(job);
      const [source, target] = [from, to].map((one) => this.ensembles[one!.split(":")[0] as Name]);
      const files = this.site.secret(job.metadata.name);
      const copier = { source: source!, target: target!, files, isFinished: false };
      this.#copiers.set(job.metadata.name, copier);
      this.site.putPod(job, { running: {} });
    }
    for (const copier of this.#copiers.values())
      if (isCopying(copier)) copier.target.writes = copier.source.writes.slice(0, -1);
  }

  #answer(pod: KubeObject | undefined, path: string): object {
    const copier = this.#copiers.get(pod?.metadata.name ?? "")!;
    const { source, target, files } = copier;
    const [, token, request] = path.split("/");
    expect(token).toBe(files["control-token-file"]);
    if (copier.isFinished) return { state: "verified" };
    if (!isCopying(copier)) return { state: "behind", detail: "A side is unreachable" };
    if (this.refusal !== null) return { state: "behind", detail: this.refusal, isBlocked: true };
    if (request === "status") return { state: "caughtUp" };
    if (source.holder !== undefined || !this.canVerify)
      return { state: "behind", detail: "A znode differs" };
    if (this.hasSilentHolder) return { state: "behind", detail: "A lock", awaitsSessions: true };
    target.writes = [...source.writes];
    copier.isFinished = true;
    return { state: "verified" };
  }
}

function isCopying({ source, target, files, isFinished }: Copier): boolean {
  const admits = (side: ModelEnsemble, file: string) =>
    side.admits(files[`${file}-auth-file`]!.split(":")[2]!);
  const mayRead = admits(source, "source") || admits(source, "stopped");
  return !isFinished && mayRead && admits(target, "target");
}
