/**
 * A cluster with operators in it, whose time the test controls: a fake API server, simulated
 * StatefulSets and members, and real controllers.
 */

import { deepStrictEqual } from "node:assert";
import { nullLogger, seededRandom } from "../../../../src/base/index.ts";
import { EventRecorder, LeaderElection, type Manifest } from "../../../../src/kube/index.ts";
import type { CacheBudget, KubeObject } from "../../../../src/kube/index.ts";
import { BackupController } from "../../../../src/operator/backup/index.ts";
import { findWantedRestore } from "../../../../src/operator/backup/wanted-restore.ts";
import { describeFieldsInUse } from "../../../../src/operator/fields-in-use.ts";
import type { EnsembleTarget } from "../../../../src/operator/members/member-access.ts";
import { OtherOperators } from "../../../../src/operator/objects/other-operators.ts";
import { createBudget } from "../../../../src/operator/operator-budget.ts";
import { Controller } from "../../../../src/operator/reconcile/controller.ts";
import { TenantController } from "../../../../src/operator/tenants/index.ts";
import type { FakeApiServer, Json, Stored } from "../../../kube/support/fake-api-server.ts";
import { openFixture, type Fixture } from "../../../kube/support/fixture.ts";
import { settle } from "../../../support/fake-timers.ts";
import { unguardedWrites } from "../../../kube/support/preconditions.ts";
import { FakeBackups } from "./fake-backups.ts";
import { FakeCluster } from "./fake-cluster.ts";
import { FakeCopiers } from "./fake-copiers.ts";
import { FakeMembers } from "./fake-members.ts";

const STEP_MS = 200;

/** The highest number of steps of `until()`: some minutes of the cluster's time. */
const STEPS_MAX = 2000;
/** Claims, Jobs and Deployments are deleted by their uid alone. */
const VERSIONED_DELETES = /^(?!.*\/(?:persistentvolumeclaims|jobs|deployments)\/)/u;

/** An operator that a test has started. */
export interface TestOperator {
  readonly controller: Controller;
  readonly budget: CacheBudget;
  stop(): Promise<void>;
}

export class World {
  readonly cluster: FakeCluster;
  /** The namespaces that operators manage; empty for all. */
  namespaces: readonly string[] = [];
  /** The lease of the next operator that is started, or null. */
  lease: string | null = null;
  /** The image of the next operator that is started. */
  image = "ensemble:1.0.0";
  /** Where the next operator that is started runs. */
  installation = { namespace: "ensemble-system", consoleNamespaces: [] as string[] };
  maxConcurrentUpgrades = 3;
  upgradeSoakSeconds = 0;
  /** What the caches of the next operator may keep. */
  cacheBytesMax = 64 * 1024 * 1024;
  /** Set by `withBackups()`. */
  backups: FakeBackups | undefined;
  /** The copiers of moves. */
  readonly copiers: FakeCopiers;
  /** Whether operators run the controller of tenants too. */
  hasTenants = false;
  /** What the controllers have logged as a warning or an error. */
  readonly complaints: string[] = [];
  /** Whether each write of the operator is followed by its restart. */
  restartsOperator = false;
  /** Called before members are asked for their reports, which it may delay. */
  beforeReports?: (target: EnsembleTarget, signal: AbortSignal) => Promise<void>;
  #writes = 0;
  readonly #fixture: Fixture;
  readonly #members = new Map<string, FakeMembers>();
  readonly #operators = new Set<TestOperator>();
  #uids = 0;

  private constructor(fixture: Fixture) {
    this.#fixture = fixture;
    this.copiers = new FakeCopiers(fixture.server);
    this.cluster = new FakeCluster(
      fixture.server,
      (name) => this.members(name),
      () => this.now(),
    );
  }

  /** Returns the time of day. */
  now(): string {
    return new Date(this.#fixture.timers.wallMs()).toISOString();
  }

  /** Moves the time of day, and calls no timer. */
  moveClock(byMs: number): void {
    this.#fixture.timers.originMs += byMs;
  }

  /** Lets time pass in one leap, and calls the timers that are due. */
  skip(ms: number): void {
    this.#fixture.timers.advanceSync(ms);
  }

  static async open(): Promise<World> {
    const fixture = await openFixture();
    fixture.server.honoursSelectors = true;
    return new World(fixture);
  }

  /** Lets operators run the controller of backups too, for the ensemble `zk`. */
  withBackups(): FakeBackups {
    const backups = new FakeBackups(this.server, this.members(), () =>
      this.#fixture.timers.wallMs(),
    );
    this.cluster.admits = (url, wantsData) => backups.admits(url, wantsData);
    return (this.backups = backups);
  }

  get server(): FakeApiServer {
    return this.#fixture.server;
  }

  /** Returns the members of an ensemble. */
  members(name = "zk"): FakeMembers {
    const members = this.#members.get(name) ?? new FakeMembers();
    this.#members.set(name, members);
    return members;
  }

  /** Creates an ensemble, or changes these fields of its specification. */
  apply(spec: Json, name = "zk"): void {
    const held = this.server.get("ensembles", name);
    if (held !== undefined) {
      this.server.patch("ensembles", held, { spec: { ...(held["spec"] as Json), ...spec } });
      return;
    }
    this.server.create("ensembles", {
      apiVersion: "ensemble.dev/v1",
      kind: "Ensemble",
      metadata: { name, namespace: "default", creationTimestamp: this.now() },
      spec,
    });
  }

  /** Applies an object as another field manager, which owns the fields from then on. */
  async applyAs(fieldManager: string, plural: string, manifest: Manifest): Promise<void> {
    const [group = "", version = ""] = manifest.apiVersion.includes("/")
      ? manifest.apiVersion.split("/")
      : ["", manifest.apiVersion];
    const type = { group, version, kind: manifest.kind, plural };
    await this.#fixture.client.apply(type, manifest, { fieldManager });
  }

  ensemble(name = "zk"): Stored {
    const ensemble = this.server.get("ensembles", name);
    if (ensemble === undefined) throw new Error(`There is no ensemble ${name}`);
    return ensemble;
  }

  /** Returns `status/reason` of a condition, or an empty text if it is missing. */
  condition(type: string, name = "zk"): string {
    const status = this.server.get("ensembles", name)?.["status"] as
      | { conditions?: { type: string; status: string; reason: string }[] }
      | undefined;
    const found = status?.conditions?.find((condition) => condition.type === type);
    return found === undefined ? "" : `${found.status}/${found.reason}`;
  }

  /** Returns the reasons of all Events about an ensemble, in order. */
  events(name = "zk"): string[] {
    return this.server
      .all("events")
      .filter((event) => (event["regarding"] as Json | undefined)?.["name"] === name)
      .map((event) => String(event["reason"]));
  }

  /** Starts an operator. One with an identity acts only while it holds the lease. */
  startOperator(identity?: string): TestOperator {
    const { client, timers } = this.#fixture;
    const complain = (text: string, fields: Json) =>
      void this.complaints.push(`${text}: ${String(fields?.["error"])}`);
    const logger = { ...nullLogger, warn: complain, error: complain, child: () => logger };
    const events = new EventRecorder({
      ...{ client, timers, logger },
      controller: "ensemble.dev/operator",
      instance: identity ?? "operator-0",
    });
    const budget = createBudget({ timers, logger, events, mayAct: () => true }, this.cacheBytesMax);
    const dependencies = {
      ...this.#fixture.dependencies,
      ...{ logger, budget, client: client.within(budget) },
    };
    const others = new OtherOperators({ client, timers, lease: this.lease });
    const readReports = async (target: EnsembleTarget, signal: AbortSignal) => {
      await this.beforeReports?.(target, signal);
      return this.members(target.ensemble.metadata.name).readReports(target);
    };
    let election: LeaderElection | undefined;
    const controller: Controller = new Controller({
      ...dependencies,
      members: {
        readReleases: (target) => this.members(target.ensemble.metadata.name).readReleases(target),
        readReports,
        readMembership: (target) =>
          this.members(target.ensemble.metadata.name).readMembership(target),
        readImport: (source) => this.members().readImport(source),
        addMember: (target, change) =>
          this.members(target.ensemble.metadata.name).addMember(target, change),
        invite: (target, joining) =>
          this.members(target.ensemble.metadata.name).invite(target, joining),
        removeMember: (target, change) =>
          this.members(target.ensemble.metadata.name).removeMember(target, change),
        takeOver: (target, change) =>
          this.members(target.ensemble.metadata.name).takeOver(target, change),
        fencePod: (target, change) =>
          this.members(target.ensemble.metadata.name).fencePod(target, change),
        turnWrites: (target, change) =>
          this.members(target.ensemble.metadata.name).turnWrites(target, change),
        shedClients: (target) => this.members(target.ensemble.metadata.name).shedClients(),
        transferLeadership: (target, change) =>
          this.members(target.ensemble.metadata.name).transferLeadership(target, change),
      },
      events,
      random: seededRandom(1),
      namespaces: this.namespaces,
      defaultImage: this.image,
      installation: this.installation,
      maxConcurrentUpgrades: this.maxConcurrentUpgrades,
      upgradeSoakSeconds: this.upgradeSoakSeconds,
      makeUid: () => `uid-of-ensemble-${(this.#uids += 1)}`,
      lease: this.lease,
      others,
      restoreOf: (ensemble, isFresh) =>
        backups?.restoreOf(ensemble, isFresh) ??
        Promise.resolve(
          findWantedRestore(ensemble, this.server.all("ensemblerestores") as KubeObject[]),
        ),
      archivesOf: (ensemble, isFresh) =>
        backups?.archivesOf(ensemble, isFresh) ?? Promise.resolve([]),
      claimsOn: (ensemble) => tenants?.claimsOn(ensemble) ?? null,
      mayAct: () => election === undefined || election.isLeader,
    });
    const backups: BackupController | undefined =
      this.backups &&
      new BackupController({
        ...{ ...dependencies, events, others, namespaces: this.namespaces, ask: this.backups.ask },
        image: this.image,
        installation: this.installation,
        mayAct: () => true,
        sharedCache: controller.cache,
        wake: (key) => controller.queue.add(key),
        claims: () => (tenants?.cache.hasSynced === true ? tenants.cache : null),
      });
    const tenants: TenantController | undefined = this.hasTenants
      ? new TenantController({
          ...{ ...dependencies, events, others, namespaces: this.namespaces },
          ...{ image: this.image, installation: this.installation, ask: this.copiers.ask },
          secretWatch: controller.secretWatch,
          children: () => controller.reader,
          members: { readReports },
          mayAct: () => true,
          sharedCache: controller.cache,
          ensembles: controller.queue,
          archivedRangeOf: (ensemble) => backups?.archivedRangeOf(ensemble),
        })
      : undefined;
    for (const other of [backups, tenants]) {
      other?.startCache();
      other?.startWork();
    }
    if (identity !== undefined) {
      const caches = [controller, backups, tenants].flatMap((one) => one?.cache ?? []);
      election = new LeaderElection(
        { client, timers, random: seededRandom(1), logger: dependencies.logger },
        {
          lease: { namespace: "default", name: "ensemble-operator" },
          identity,
          published: (present) => describeFieldsInUse(caches, present),
          onElected: () => controller.startWork(),
          onLost: () => undefined,
        },
      );
    }
    controller.startCache();
    if (election === undefined) controller.startWork();
    else election.start();
    const operator = {
      controller,
      budget,
      stop: async () => {
        this.#operators.delete(operator);
        await tenants?.stop();
        await backups?.stop();
        await controller.stop();
        await events.flush();
        await election?.stop();
      },
    };
    this.#operators.add(operator);
    return operator;
  }

  /** Stops all operators, wherever they are in their work. */
  async stopOperators(): Promise<void> {
    for (const operator of this.#operators) await operator.stop();
  }

  /** Replaces the operators with one that has another default image. */
  async upgradeOperator(image: string): Promise<void> {
    await this.stopOperators();
    this.image = image;
    this.startOperator();
  }

  /** Deletes the ensemble and all but its claims, and creates it again without a status. */
  async recreate(): Promise<void> {
    await this.stopOperators();
    const spec = this.ensemble()["spec"] as Json;
    const children = ["statefulsets", "configmaps", "secrets", "services", "networkpolicies"];
    const others = ["serviceaccounts", "poddisruptionbudgets", "pods"];
    for (const plural of ["ensembles", ...children, ...others]) {
      for (const { metadata } of this.server.all(plural)) this.server.remove(plural, metadata.name);
    }
    await this.step();
    this.apply(spec);
    this.startOperator();
  }

  /** Lets the cluster run until `isSo`. */
  async until(isSo: () => boolean, what: string = isSo.toString()): Promise<void> {
    for (let step = 0; step < STEPS_MAX; step += 1) {
      if (isSo()) return;
      await this.step();
    }
    const status = JSON.stringify(this.server.all("ensembles").map((one) => one["status"]));
    throw new Error(`Never so: ${what}; ${status}`);
  }

  /** Lets the cluster run for one step of `STEP_MS`. */
  async step(): Promise<void> {
    await settle();
    // Each operator that starts may repeat an Event.
    const writes = () =>
      this.server.writes -
      this.server.requests.filter(({ verb, path }) => verb !== "LIST" && path.includes("/events"))
        .length;
    if (this.restartsOperator && writes() !== this.#writes) {
      await this.stopOperators();
      this.#writes = writes();
      this.startOperator();
    }
    this.cluster.step();
    this.backups?.step();
    this.copiers.step();
    for (const members of this.#members.values()) members.step();
    this.#fixture.timers.advanceSync(STEP_MS);
  }

  async close(): Promise<void> {
    await this.stopOperators();
    await this.#fixture.close();
    deepStrictEqual(unguardedWrites(this.server.requests, VERSIONED_DELETES), []);
  }
}
