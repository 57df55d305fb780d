/**
 * A run is the work of one process over one pair of connections: check both sides, get the lock,
 * compare everything, and follow the changes. Whatever may hide an event ends the run.
 */
import { setMaxListeners } from "node:events";
import { messageOf } from "../../base/index.ts";
import { hasCode, type ChangeSet, type Watcher } from "../../client/index.ts";
import { Lock, pauseBeforeRetry, unlessAborted, type Hold } from "../../recipes/index.ts";
import { parentPath } from "../../wire/index.ts";
import { subpathIn } from "../subtree-format.ts";
import { Copier } from "./copier.ts";
import { Interruption, MirrorError } from "./mirror-error.ts";
import type { MirrorOptions, Sides } from "./mirror-options.ts";
import type { MirrorStatus } from "./mirror-status.ts";
import { checkOrigin, readOrigin } from "./origin.ts";
import { PairReader } from "./pair-reader.ts";
import { ensurePath, prepareTarget } from "./prepare-target.ts";
import { Replay } from "./replay.ts";
import { refuseReverseMirror } from "./reverse-mirror.ts";
import type { Origin } from "./state-format.ts";
import { StoredState } from "./stored-state.ts";
import { TargetWriter } from "./target-writer.ts";

const MEASURE_MS = 250;
const PUBLISH_MS = 1000;

export class MirrorRun {
  readonly #sides: Sides;
  readonly #options: MirrorOptions;
  readonly #status: MirrorStatus;
  readonly #ending = new AbortController();
  /** The paths by which the source is recognised. */
  #landmarks: readonly string[] = [];

  constructor(sides: Sides, options: MirrorOptions, status: MirrorStatus) {
    this.#sides = sides;
    this.#options = options;
    this.#status = status;
    // Each clean-up and each repeated task adds a listener, so there is no limit.
    setMaxListeners(0, this.#ending.signal);
  }

  /** Resolves when a one-time copy is complete. Otherwise it rejects with the reason of its end. */
  async run(stop: AbortSignal): Promise<void> {
    for (const name of ["source", "target"] as const) {
      const lost = (): void => this.#interrupt(`The connection to the ${name} was lost`);
      this.#atEnd(this.#sides[name].client.onState(lost));
    }
    try {
      await unlessAborted(stop, unlessAborted(this.#ending.signal, this.#work()));
    } finally {
      this.#interrupt("The run has ended");
    }
  }

  async #work(): Promise<void> {
    const { target } = this.#sides;
    const options = this.#options;
    const status = this.#status;
    const ending = this.#ending;
    const origin = await this.#readOrigin();
    // A refused mirror must leave no state, which would keep others from its target.
    if (origin.isWhole && !(await StoredState.exists(target)))
      await refuseReverseMirror(this.#sides);
    const state = await prepareTarget(this.#sides, origin);
    await this.#checkSource(state);
    const switchVersion = await this.#checkStopSwitch(state);
    const { path: lockNode } = await this.#takeLock(state);
    // With filters, each direction may have its own part of the subtree.
    if (origin.isWhole) await refuseReverseMirror(this.#sides);
    const fence = { lockNode, switchVersion, signal: ending.signal };
    const writer = new TargetWriter(state, target.root, fence);
    // The copier begins with all paths, so it needs no earlier events.
    let copier: Copier | null = null;
    const changes = options.isOnce ? null : await this.#openChanges();
    const reader = new PairReader(this.#sides, state, options, status);
    const [progress] = await Promise.all([
      state.read("progress"),
      ensurePath(target.client, parentPath(target.root), reader),
      this.#watch("source", (subpath) => {
        if (changes === null) copier?.add(subpath);
      }),
      this.#watch("target", (subpath) => {
        if (!writer.takeEcho(subpath)) copier?.add(subpath);
      }),
    ]);
    await this.#recordSource(state, writer);
    ending.signal.throwIfAborted();
    status.tookOver(progress.value);
    const parts = { reader, writer, status, options, ending };
    copier = new Copier(parts);
    const replay = changes === null ? null : new Replay(parts, copier);
    if (changes !== null) replay?.follow(changes).catch((error: unknown) => this.#fail(error));
    await this.#replicate(copier, replay, state, writer);
  }

  /** Returns the source's transactions from now on; null if it does not send them. */
  async #openChanges(): Promise<AsyncIterable<ChangeSet> | null> {
    const { client, root } = this.#sides.source;
    await client.sync();
    const { signal } = this.#ending;
    const changes = client.changes(root, { after: client.lastZxidSeen, progressMs: 50, signal });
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
    copier: Copier,
    replay: Replay | null,
    state: StoredState,
    writer: TargetWriter,
  ): Promise<void> {
    const status = this.#status;
    const { client } = this.#sides.source;
    const awaitReplay = async (): Promise<void> => replay?.reach(client.lastZxidSeen);
    const publish = (): Promise<void> =>
      writer.commit(state.toWrite("progress", status.progress()));
    // The events of earlier writes come before the response to a sync.
    const catchUp = (): Promise<void> =>
      status.measure(async () => {
        await client.sync();
        await awaitReplay();
        await replay?.findHidden();
        await copier.settled();
      });
    void this.#repeat(PUBLISH_MS, publish);
    await catchUp();
    if (replay !== null) copier.awaitReplay = awaitReplay;
    replay?.beginAfter(client.lastZxidSeen);
    await publish();
    this.#ending.signal.throwIfAborted();
    if (this.#options.isOnce) return;
    status.enter("following");
    void this.#repeat(MEASURE_MS, catchUp);
    await this.#repeat(this.#options.rescanMs, async () => {
      await this.#recordSource(state, writer);
      await copier.rescan();
    });
    throw this.#ending.signal.reason as unknown;
  }

  async #readOrigin(): Promise<Origin> {
    const origin = await readOrigin(this.#sides.source);
    return this.#options.filter.hasAll ? { ...origin, isWhole: true } : origin;
  }

  async #checkSource(state: StoredState): Promise<void> {
    const { value } = await state.read("origin");
    if (this.#options.acceptsSource && !this.#status.wasActive) return;
    await checkOrigin(this.#sides.source, value);
  }

  /** Stores the present landmarks, if the source is still the known one. */
  async #recordSource(state: StoredState, writer: TargetWriter): Promise<void> {
    const origin = await this.#readOrigin();
    this.#landmarks = origin.landmarks.map(({ path }) => path);
    await this.#checkSource(state);
    await writer.commit(state.toWrite("origin", origin));
  }

  /** Returns the version of the switch. A stopped mirror waits here for the end of the run. */
  async #checkStopSwitch(state: StoredState): Promise<number> {
    const watch = (): void => this.#interrupt("The mirror was stopped or resumed");
    const { value, stat } = await state.read("switch", { watch });
    this.#atEnd(() => state.client.removeWatcher(state.pathOf("switch"), watch));
    this.#ending.signal.throwIfAborted();
    if (!value.isStopped) return stat.version;
    if (this.#options.isOnce) throw this.#cannotBegin("run 'ensemble mirror resume' first");
    this.#status.enter("stopped");
    return unlessAborted(this.#ending.signal, new Promise<never>(() => undefined));
  }

  async #takeLock(state: StoredState): Promise<Hold> {
    const { signal } = this.#ending;
    const lock = new Lock(state.client, state.pathOf("lock"), { id: this.#status.process });
    const free = await lock.tryAcquire({ signal });
    if (free === null) {
      if (this.#options.isOnce && !this.#status.wasActive) {
        throw this.#cannotBegin("another process holds its lock");
      }
      this.#status.enter("standby");
    }
    const hold = free ?? (await lock.acquire({ signal }));
    hold.signal.addEventListener("abort", () => this.#interrupt("This process has lost the lock"));
    this.#atEnd(() => void hold.release());
    signal.throwIfAborted();
    return hold;
  }

  async #watch(name: keyof Sides, onChange: (subpath: string) => void): Promise<void> {
    const { client, root } = this.#sides[name];
    const watcher: Watcher = ({ type, path }) => {
      // This event comes before any answer that shows a recreated source.
      if (name === "source" && type === "nodeDeleted" && this.#landmarks.includes(path)) {
        this.#interrupt(`'${path}' was deleted at the source`);
      }
      const subpath = subpathIn(root, path);
      if (subpath !== null) onChange(subpath);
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

  #cannotBegin(reason: string): MirrorError {
    const { root } = this.#sides.target;
    return new MirrorError("unfinished", `Cannot run the mirror into '${root}' once: ${reason}`);
  }

  #interrupt(reason: string): void {
    this.#ending.abort(new Interruption(reason));
  }

  #atEnd(cleanUp: () => void): void {
    if (this.#ending.signal.aborted) cleanUp();
    else this.#ending.signal.addEventListener("abort", cleanUp);
  }
}
