/**
 * A run is the work of one process over one pair of connections: check both sides, get the lock,
 * compare everything, and follow the changes. Whatever may hide an event ends the run.
 */
import { setMaxListeners } from "node:events";
import { messageOf } from "../../base/index.ts";
import { hasCode, type ChangeSet, type WatchEventType, type Watcher } from "../../client/index.ts";
import { withStoredOwner } from "../../client/index.ts";
import { Lock, orNull, pauseBeforeRetry, unlessAborted, type Hold } from "../../recipes/index.ts";
import { MARK_PATH } from "../../wire/index.ts";
import { Target, lastingAcl } from "../rules/index.ts";
import { subpathIn } from "../subtree-format.ts";
import { checkRoom } from "./check-room.ts";
import { Copier, type CopierParts } from "./copier.ts";
import { Counters } from "./counters.ts";
import { requireKinds } from "./kinds.ts";
import { Interruption, MirrorError } from "./mirror-error.ts";
import type { MirrorOptions, Sides } from "./mirror-options.ts";
import type { MirrorStatus } from "./mirror-status.ts";
import { checkOrigin, readOrigin } from "./origin.ts";
import { PairReader } from "./pair-reader.ts";
import { missingParents, parentAcl, prepareTarget } from "./prepare-target.ts";
import { QuietCheck } from "./quiet-check.ts";
import { Replay } from "./replay.ts";
import { refuseReverseMirror } from "./reverse-mirror.ts";
import { Scan } from "./scan.ts";
import type { Origin, Progress } from "./state-format.ts";
import type { StoredState } from "./stored-state.ts";
import { TargetWriter, type Fence } from "./target-writer.ts";
import type { LockParts } from "./unlocked-copies.ts";

const MEASURE_MS = 250;
const PUBLISH_MS = 1000;
const ENDING_ROUNDS_MAX = 100;
/** The most time for the clean-up at the end of a run. */
const LEAVE_MS = 10_000;
/** How often a feed confirms its position. The lag depends on that of the source. */
const PROGRESS_MS = { source: 50, target: 60_000 };

export class MirrorRun {
  readonly #sides: Sides;
  readonly #options: MirrorOptions;
  readonly #status: MirrorStatus;
  readonly #ending = new AbortController();
  /** The paths by which the source is recognised. */
  #landmarks: readonly string[] = [];
  /** Whether a feed has shown every change of the copies' ACLs since the last scan. */
  #seesTargetAcls = false;
  #hasTargetFeed = false;
  /** What the quota check of a new mirror has found, which precedes its state. */
  #room: { readonly lastLeaf: string | null } | undefined;
  /** What an earlier run has stored, until this one has compared everything. */
  #formerProgress: Progress | undefined;
  #hold: Hold | undefined;
  /** Set before the first write to a copy. */
  #leave: ((signal: AbortSignal) => Promise<void>) | undefined;
  #isSwitched = false;

  constructor(sides: Sides, options: MirrorOptions, status: MirrorStatus) {
    this.#sides = sides;
    this.#options = options;
    this.#status = status;
    // Each clean-up and each repeated task adds a listener, so there is no limit.
    setMaxListeners(0, this.#ending.signal);
  }

  /** Resolves when a one-time copy is complete. Otherwise it rejects with the reason of its end. */
  async run(stop: AbortSignal): Promise<void> {
    // An old ZooKeeper closes the connection at one of these questions, which is no interruption.
    const { client, root } = this.#sides.target;
    const target = await unlessAborted(stop, Target.open(client, root));
    for (const name of ["source", "target"] as const) {
      const lost = (): void => this.#interrupt(`The connection to the ${name} was lost`);
      this.#atEnd(this.#sides[name].client.onState(lost));
    }
    try {
      await unlessAborted(stop, unlessAborted(this.#ending.signal, this.#work(target)));
    } finally {
      this.#interrupt("The run has ended");
      const limit = AbortSignal.timeout(LEAVE_MS);
      // What this fails to do remains in the status, for the next run or for the error of a stop.
      if (this.#leave) await unlessAborted(limit, this.#leave(limit)).catch(() => undefined);
      void this.#hold?.release();
    }
  }

  async #work(target: Target): Promise<void> {
    const { source } = this.#sides;
    const options = this.#options;
    const status = this.#status;
    const ending = this.#ending;
    const origin = await this.#readOrigin();
    if (options.isExclusive) await requireKinds(this.#sides);
    const fence = options.isExclusive ? null : await this.#claimTarget(target, origin);
    const state = fence?.state ?? null;
    const writer = new TargetWriter(target, fence, ending.signal);
    const reader = new PairReader({ source, target }, state, options, status);
    this.#leave = (signal) => {
      const unfenced = new TargetWriter(target, fence && { ...fence, switchVersion: -1 }, signal);
      const readCopy = (subpath: string) => reader.readCopy(subpath, { withData: false });
      return this.#cleanUp(
        { target, readCopy, writer: unfenced, isExclusive: fence === null },
        state,
      );
    };
    const basics = { target, reader, writer, status, options, ending };
    const counters = new Counters(basics, source);
    const parts = { ...basics, counters };
    const copier = new Copier(parts);
    // The first scan reads all paths, so it needs no earlier events.
    const [changes, targetChanges] = await Promise.all([
      this.#openChanges("source"),
      options.isOnce ? null : this.#openChanges("target"),
    ]);
    const quiet = new QuietCheck(source, parts, copier);
    const [progress] = await Promise.all([
      state?.read("progress"),
      this.#watch("source", (subpath, type) => {
        if (changes !== null) return;
        quiet.note(subpath, type);
        copier.add(subpath);
        if (type === "nodeCreated") counters.suspectParentOf(subpath);
      }),
      this.#watch("target", (subpath) => copier.targetChanged(subpath)),
    ]);
    await this.#recordSource(state, writer);
    ending.signal.throwIfAborted();
    this.#formerProgress = progress?.value;
    status.tookOver(progress?.value ?? status.progress());
    const replay = changes === null ? null : new Replay(parts, copier);
    const fail = (error: unknown): void => this.#fail(error);
    if (changes !== null) replay?.follow(changes).catch(fail);
    if (targetChanges !== null) this.#followTargetAcls(targetChanges, copier).catch(fail);
    await this.#replicate(parts, copier, { replay, quiet }, state);
  }

  /** Checks the target's state, or creates it, and waits for the lock. */
  async #claimTarget(target: Target, origin: Origin): Promise<Fence> {
    const { source } = this.#sides;
    const options = this.#options;
    const state = await prepareTarget({ source, target }, origin, async () => {
      if (origin.isWhole) await refuseReverseMirror(this.#sides, this.#status);
      const reader = new PairReader({ source, target }, null, options, this.#status);
      const parts = { target, reader, options, ending: this.#ending };
      this.#room = { lastLeaf: await checkRoom(source, parts) };
    });
    await this.#checkSource(state);
    const switchVersion = await this.#checkStopSwitch(state);
    const { path: lockNode } = await this.#takeLock(state);
    // With filters, each direction may have its own part of the subtree.
    if (origin.isWhole) await refuseReverseMirror(this.#sides, this.#status);
    return { state, lockNode, switchVersion };
  }

  /**
   * Removes the interim ACLs. The session's requests are in order, so this sees the run's last
   * writes. Its own need only the lock, for which `stopMirror` waits.
   */
  async #cleanUp(parts: LockParts, state: StoredState | null): Promise<void> {
    const status = this.#status;
    await status.unlocked.lock(parts);
    const { phase, problemCount } = status.report();
    // Only a full comparison finds what another process has left.
    const isLocked = phase === "following" && status.unlocked.subpaths.length === 0;
    // `stopMirror` lists the problems, and takes only a progress without any for a confirmation.
    if (this.#isSwitched && (isLocked || problemCount > 0))
      await this.#publish(state, parts.writer);
  }

  async #publish(state: StoredState | null, writer: TargetWriter): Promise<void> {
    if (state === null) return;
    const own = this.#status.progress();
    const former = this.#formerProgress;
    const { problemCount, problems } = former && own.problemCount === 0 ? former : own;
    await writer.commit(state.toWrite("progress", { ...own, problemCount, problems }));
  }

  /** A changed ACL triggers no watch. */
  async #followTargetAcls(sets: AsyncIterable<ChangeSet>, copier: Copier): Promise<void> {
    this.#hasTargetFeed = this.#seesTargetAcls = true;
    for await (const { changes, hasHidden } of sets) {
      if (hasHidden) this.#seesTargetAcls = false;
      for (const { type, path } of changes) {
        const subpath = type === "setAcl" ? subpathIn(this.#sides.target.root, path) : null;
        if (subpath !== null) copier.add(subpath);
      }
    }
  }

  /** Returns one side's transactions from now on; null if it does not send them. */
  async #openChanges(name: keyof Sides): Promise<AsyncIterable<ChangeSet> | null> {
    const { client, root } = this.#sides[name];
    await client.sync();
    const { signal } = this.#ending;
    const progressMs = PROGRESS_MS[name];
    const kinds = this.#options.isExclusive ? withStoredOwner : {};
    const changes = client.changes(root, {
      after: client.lastZxidSeen,
      progressMs,
      signal,
      ...kinds,
    });
    this.#atEnd(() => void changes.return());
    try {
      const first = await changes.next();
      return (async function* all() {
        if (first.done !== true) yield first.value;
        yield* changes;
      })();
    } catch (error) {
      if (hasCode(error, "unimplemented", "quotaExceeded", "noAuth", "badArguments")) return null;
      throw error;
    }
  }

  /** Lost changes only restart the run, because the next run compares everything. */
  #fail(error: unknown): void {
    if (hasCode(error, "tooOld", "otherHistory", "noAuth", "unimplemented", "quotaExceeded")) {
      this.#interrupt(messageOf(error));
    } else this.#ending.abort(error);
  }

  async #replicate(
    parts: CopierParts,
    copier: Copier,
    { replay, quiet }: { readonly replay: Replay | null; readonly quiet: QuietCheck },
    state: StoredState | null,
  ): Promise<void> {
    const { status, writer } = parts;
    const { client } = this.#sides.source;
    const awaitReplay = async (): Promise<void> => replay?.reach(client.lastZxidSeen);
    const publish = (): Promise<void> => this.#publish(state, writer);
    // The events of earlier writes come before the response to a sync.
    const catchUp = (): Promise<void> =>
      status.measure(async () => {
        await client.sync();
        const zxid = client.lastZxidSeen;
        await awaitReplay();
        await replay?.findHidden();
        await copier.settled();
        await copier.finish();
        return zxid;
      });
    void this.#repeat(PUBLISH_MS, publish);
    await this.#copyAll(parts, copier);
    await catchUp();
    this.#formerProgress = undefined;
    if (replay !== null) copier.awaitReplay = awaitReplay;
    replay?.beginAfter(client.lastZxidSeen);
    const { isOnce, allowsInconsistent = false } = this.#options;
    let isExact = false;
    if (isOnce) {
      if (replay !== null) isExact = await this.#endExactly(copier, replay);
      else if (!allowsInconsistent) isExact = await quiet.run(catchUp);
      await copier.close();
      if (isExact && replay !== null) await parts.counters.raise(() => Promise.resolve());
    }
    await publish();
    this.#ending.signal.throwIfAborted();
    if (isOnce) {
      // The caller reports problems, which tell the user more.
      if (isExact || allowsInconsistent || this.#hasProblems) return;
      throw this.#inconsistent();
    }
    status.enter("following");
    void this.#repeat(MEASURE_MS, catchUp);
    await this.#repeat(this.#options.rescanMs, async () => {
      await this.#recordSource(state, writer);
      await this.#rescan(parts, copier, replay);
    });
    throw this.#ending.signal.reason as unknown;
  }

  async #copyAll(parts: CopierParts, copier: Copier): Promise<void> {
    const { reader } = parts;
    const lastLeaf = (reader.postponed = await this.#checkRoom(parts));
    await this.#createParents(parts);
    await new Scan(parts, copier, "first").run();
    copier.begin();
    if (lastLeaf === null) return;
    await copier.settled();
    await copier.finish();
    reader.postponed = null;
    // It may have got children meanwhile, and a copy from another process.
    copier.markRecursive(lastLeaf);
    copier.add(lastLeaf);
  }

  async #createParents({ reader, target, options, ending }: CopierParts): Promise<void> {
    const { client, root } = this.#sides.source;
    for (const path of await missingParents(target)) {
      const rootAcl = options.acl ?? lastingAcl((await client.getAcl(root)).acl);
      const acl = await parentAcl(target, path, rootAcl);
      await reader.storedAcls([{ path, acl }]);
      ending.signal.throwIfAborted();
      await orNull(target.client.create(path, "", { acl }), "nodeExists");
    }
  }

  async #checkRoom(parts: CopierParts): Promise<string | null> {
    if (!this.#options.isOnce && this.#status.progress().caughtUpMs !== null) return null;
    return this.#room ? this.#room.lastLeaf : checkRoom(this.#sides.source, parts);
  }

  /**
   * Leaves the target in a state that the source has had. That holds between two replayed
   * transactions, once the copier has nothing to do and the replay has passed all that it has read.
   * Returns false after a problem, or if ACLs or read-only znodes keep the copier busy.
   */
  async #endExactly(copier: Copier, replay: Replay): Promise<boolean> {
    for (let round = 0; round < ENDING_ROUNDS_MAX; round++) {
      const { requestCount } = copier;
      await copier.settled();
      await copier.finish();
      await replay.reach(this.#sides.source.client.lastZxidSeen);
      if (this.#hasProblems) break;
      if (await replay.endIf(() => copier.requestCount === requestCount)) return true;
    }
    await replay.endIf(() => true);
    return false;
  }

  get #hasProblems(): boolean {
    return this.#status.problemPaths().length > 0;
  }

  /** Tries the problems again, and scans for the changes that neither side's feed covers. */
  async #rescan(parts: CopierParts, copier: Copier, replay: Replay | null): Promise<void> {
    copier.retry();
    parts.counters.retry();
    const needsSource = replay?.takeHidden() ?? true;
    if (!needsSource && this.#seesTargetAcls) return;
    this.#seesTargetAcls = this.#hasTargetFeed;
    await new Scan(parts, copier, needsSource ? "both" : "target").run();
  }

  async #readOrigin(): Promise<Origin> {
    const origin = await readOrigin(this.#sides.source);
    return this.#options.filter.hasAll ? { ...origin, isWhole: true } : origin;
  }

  /** Returns the stored origin, which the source matches; null if the user accepts any source. */
  async #checkSource(state: StoredState): Promise<Origin | null> {
    const { value } = await state.read("origin");
    if (this.#options.acceptsSource && !this.#status.wasActive) return null;
    await checkOrigin(this.#sides.source, value);
    return value;
  }

  /** Stores the present landmarks, if the source is still the known one. */
  async #recordSource(state: StoredState | null, writer: TargetWriter): Promise<void> {
    if (state === null) return;
    const origin = await this.#readOrigin();
    this.#landmarks = origin.landmarks.map(({ path }) => path);
    const known = (await this.#checkSource(state))?.restoreMark;
    if (origin.restoreMark === undefined) this.#status.warn("noRestoreCheck", MARK_PATH);
    // A mark that is unreadable for now must still show a restore later.
    await writer.commit(
      state.toWrite("origin", { ...(known && { restoreMark: known }), ...origin }),
    );
  }

  /** Returns the version of the switch. A stopped mirror waits here for the end of the run. */
  async #checkStopSwitch(state: StoredState): Promise<number> {
    const watch = (): void => {
      this.#isSwitched = true;
      this.#interrupt("The mirror was stopped or resumed");
    };
    const { value, stat } = await state.read("switch", { watch });
    this.#atEnd(() => state.client.removeWatcher(state.pathOf("switch"), watch));
    this.#ending.signal.throwIfAborted();
    if (!value.isStopped) return stat.version;
    if (this.#options.isOnce) throw this.#unfinished("run 'ensemble mirror resume' first");
    this.#status.enter("stopped");
    return unlessAborted(this.#ending.signal, new Promise<never>(() => undefined));
  }

  async #takeLock(state: StoredState): Promise<Hold> {
    const { signal } = this.#ending;
    const lock = new Lock(state.client, state.pathOf("lock"), { id: this.#status.process });
    const free = await lock.tryAcquire({ signal });
    if (free === null) {
      if (this.#options.isOnce && !this.#status.wasActive) {
        throw this.#unfinished("another process holds its lock");
      }
      this.#status.enter("standby");
    }
    const hold = free ?? (await lock.acquire({ signal }));
    hold.signal.addEventListener("abort", () => this.#interrupt("This process has lost the lock"));
    if (signal.aborted) void hold.release();
    signal.throwIfAborted();
    return (this.#hold = hold);
  }

  async #watch(
    name: keyof Sides,
    onChange: (subpath: string, type: WatchEventType) => void,
  ): Promise<void> {
    const { client, root } = this.#sides[name];
    const watcher: Watcher = ({ type, path }) => {
      // This event comes before any answer that shows a recreated source.
      if (name === "source" && type === "nodeDeleted" && this.#landmarks.includes(path)) {
        this.#interrupt(`'${path}' was deleted at the source`);
      }
      const subpath = subpathIn(root, path);
      if (subpath !== null) onChange(subpath, type);
    };
    try {
      await client.addWatch(root, watcher, { recursive: true });
    } catch (error) {
      if (!hasCode(error, "unimplemented")) throw error;
      const expected = "expected Ensemble, or ZooKeeper 3.6 or later";
      throw new MirrorError("usage", `The ${name} lacks persistent watches: ${expected}`);
    }
    this.#atEnd(() => client.removeWatcher(root, watcher));
  }

  /** Repeats a task until the run ends. A failure of the task ends the run. */
  async #repeat(pauseMs: number, task: () => Promise<void>): Promise<void> {
    const { signal } = this.#ending;
    for (;;) {
      await pauseBeforeRetry(signal, pauseMs);
      if (signal.aborted) return;
      await task().catch((error: unknown) => this.#ending.abort(error));
    }
  }

  #unfinished(reason: string): MirrorError {
    const { root } = this.#sides.target;
    return new MirrorError("unfinished", `Cannot run the mirror into '${root}' once: ${reason}`);
  }

  #inconsistent(): MirrorError {
    const { root } = this.#sides.target;
    const problem = `The copy at '${root}' is not a consistent snapshot: the source keeps changing`;
    const advice = "Pause its writers, or accept znodes from different times: --allow-inconsistent";
    return new MirrorError("conflict", `${problem}. ${advice}`);
  }

  #interrupt(reason: string): void {
    this.#ending.abort(new Interruption(reason));
  }

  #atEnd(cleanUp: () => void): void {
    if (this.#ending.signal.aborted) cleanUp();
    else this.#ending.signal.addEventListener("abort", cleanUp);
  }
}
