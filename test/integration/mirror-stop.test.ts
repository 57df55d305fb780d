/** A mirror that is stopped in the middle of its writes leaves no interim ACL, or fails. */
import { expect, onTestFinished, test, vi } from "vitest";
import { digestAcl } from "../../src/client/index.ts";
import { MirrorStatus, StoredState, stopMirror } from "../../src/subtree/mirror/index.ts";
import { systemTimers } from "../../src/system/timers.ts";
import { Perms, openAcl, type Acl } from "../../src/wire/index.ts";
import { Server, runMirror, type Intercept, type Job, type Write } from "./support/copy-tools.ts";

const [me, other, third] = ["me", "other", "third"].map((user) => digestAcl(user, "secret")) as [
  Acl,
  Acl,
  Acl,
];
const administrator = { ...me, perms: Perms.read | Perms.admin };
const [before, after] = [
  [other, administrator],
  [third, administrator],
];

/** `/app` and `/app/x`, which the writer must unlock for every change. */
async function start(acl: readonly Acl[] = before, settings: string[] = []): Promise<Job> {
  const [source, target] = [await Server.start(), await Server.start(settings)];
  for (const path of ["/app", "/app/x"]) await source.admin.create(path, "old", { acl });
  return { source, target, root: "/app", user: "me" };
}

/** Leaves the mirror three writes to `/app/x`: an interim ACL, the data, and its own ACL. */
async function startBehind(): Promise<Job> {
  const job = await start();
  await runMirror(job);
  await job.source.admin.setData("/app/x", "new");
  await job.source.admin.setAcl("/app/x", after);
  return job;
}

async function copiesOf({ target, root }: Job) {
  return (await target.nodes(root)).map(({ data, acl }) => [String(data), acl]);
}

/** Runs a continuous mirror. `act` runs between the first write of a type to `/app/x` and its reply. */
function runUntil(
  job: Job,
  type: Write["type"],
  act: (stop: AbortController) => unknown,
  later: Intercept = (_, send) => send(),
) {
  const stop = new AbortController();
  let hasActed = false;
  const intercept: Intercept = async (writes, send) => {
    if (hasActed) return later(writes, send);
    hasActed = writes.some((write) => write.type === type && write.path === "/app/x");
    if (!hasActed) return send();
    const result = await send();
    await act(stop);
    return result;
  };
  const ended = runMirror({ ...job, intercept }, { isOnce: false, stop: stop.signal });
  const end = (): Promise<void> => {
    stop.abort();
    return ended;
  };
  onTestFinished(() => end().catch(() => undefined));
  return { ended, end };
}

const signal = (stop: AbortController): void => stop.abort();

/** Does what `ensemble mirror stop` does, and returns whether it had to search the target. */
async function stopCommand({ target, root }: Job): Promise<boolean> {
  const side = { client: target.admin, root };
  const onSearch = vi.fn();
  await stopMirror(side, await StoredState.open(side), onSearch);
  return onSearch.mock.calls.length > 0;
}

const outcomes = [
  ["setAcl", ["old", before]],
  ["setData", ["new", after]],
] as const;

test.each(outcomes)("a signal after %s leaves the ACL of the copy's data", async (type, copy) => {
  const job = await startBehind();
  await runUntil(job, type, signal).ended;
  expect(await copiesOf(job)).toEqual([["old", before], copy]);
  await runMirror(job);
  expect(await copiesOf(job)).toEqual([
    ["old", before],
    ["new", after],
  ]);
});

test.each(outcomes)("'stop' after %s waits for the ACL of the copy's data", async (type, copy) => {
  const job = await startBehind();
  const stopped = Promise.withResolvers<boolean>();
  const mirror = runUntil(job, type, () => stopCommand(job).then(stopped.resolve, stopped.reject));
  await stopped.promise;
  expect(await copiesOf(job)).toEqual([["old", before], copy]);
  await mirror.end();
});

test("'stop' searches the target only if no process confirms it", async () => {
  const job = await start([me]);
  const following = Promise.withResolvers<undefined>();
  const stop = new AbortController();
  const status = new MirrorStatus("test", systemTimers, (event) => {
    if (event.event === "phase" && event.phase === "following") following.resolve(undefined);
  });
  const ended = runMirror(job, { status, isOnce: false, stop: stop.signal });
  await following.promise;
  expect(await stopCommand(job)).toBe(false);
  stop.abort();
  await ended;
  await (await StoredState.open({ client: job.target.admin, root: job.root })).setStopped(false);
  expect(await stopCommand(job)).toBe(true);
});

test("'stop' fails if the mirror has never caught up", async () => {
  const job = await start([me]);
  await runUntil(job, "create", signal).ended;
  await expect(stopCommand(job)).rejects.toThrow("has never caught up");
  await (await StoredState.open({ client: job.target.admin, root: job.root })).setStopped(false);
  await runMirror(job);
  await stopCommand(job);
});

test("'stop' names a problem that the process has only just found", async () => {
  const job = await start([me]);
  const following = Promise.withResolvers<undefined>();
  const found = Promise.withResolvers<undefined>();
  const status = new MirrorStatus("test", systemTimers, (event) => {
    if (event.event === "phase" && event.phase === "following") following.resolve(undefined);
    if (event.event === "problem") found.resolve(undefined);
  });
  const stop = new AbortController();
  const ended = runMirror(job, { status, isOnce: false, stop: stop.signal });
  await following.promise;
  await job.target.admin.setData("/app/x", "foreign");
  await found.promise;
  await expect(stopCommand(job)).rejects.toThrow("conflict '/app/x'");
  stop.abort();
  await expect(ended).rejects.toThrow("Not copied");
});

test("a new process keeps the stored problems until it has compared everything", async () => {
  const job = await start([me]);
  await job.target.admin.create("/app", "old", { acl: [me] });
  await job.target.admin.create("/app/x", "foreign");
  await expect(runMirror(job)).rejects.toThrow("Not copied");
  const stop = new AbortController();
  const source = job.source.connect("super");
  const getData = source.getData.bind(source);
  source.getData = (path) => (path === "/app/x" ? new Promise(() => undefined) : getData(path));
  await source.whenConnected();
  const ended = runMirror(job, {
    source: { root: "/app", connect: () => Promise.resolve(source) },
    status: new MirrorStatus("next", systemTimers, () => undefined),
    isOnce: false,
    stop: stop.signal,
  });
  const state = await StoredState.open({ client: job.target.admin, root: job.root });
  await expect.poll(async () => (await state.read("progress")).value.process).toBe("next");
  await expect(stopCommand(job)).rejects.toThrow("conflict '/app/x'");
  stop.abort();
  await ended;
  await state.setStopped(false);
  await runMirror(job, { onConflict: "overwrite" });
  await stopCommand(job);
});

test("a signal during the first copy locks the read-only parents", async () => {
  const job = await start();
  await runUntil(job, "create", signal).ended;
  expect(await copiesOf(job)).toEqual([
    ["old", before],
    ["old", before],
  ]);
});

test("a signal locks a new copy that has inherited an interim ACL", async () => {
  const job = await start(before, ["ensemble.acl.inherit=/app"]);
  await job.source.admin.setAcl("/app/x", openAcl);
  const stop = new AbortController();
  const intercept: Intercept = async (writes, send) => {
    const result = await send();
    if (writes.some(({ path }) => path === "/app/x")) stop.abort();
    return result;
  };
  await runMirror({ ...job, intercept }, { isOnce: false, allowsOpen: true, stop: stop.signal });
  expect(await copiesOf(job)).toEqual([
    ["old", before],
    ["old", before],
  ]);
});

test("a stop fails rather than lock the mirror out of an unfinished parent", async () => {
  const frozen = [{ ...openAcl[0]!, perms: Perms.read }];
  const job = await start(frozen);
  const listing = /1 znode may still have an interim ACL:\n {2}\/app\n/u;
  await expect(runUntil(job, "create", signal).ended).rejects.toThrow(listing);
  await expect(stopCommand(job)).rejects.toThrow(listing);
  await (await StoredState.open({ client: job.target.admin, root: job.root })).setStopped(false);
  await runMirror(job);
  expect(await copiesOf(job)).toEqual([
    ["old", frozen],
    ["old", frozen],
  ]);
});

test("a stop fails in the end if the target does not respond", async () => {
  const job = await startBehind();
  const limit = new AbortController();
  const stop = (controller: AbortController): void => {
    const timeout = vi.spyOn(AbortSignal, "timeout").mockReturnValueOnce(limit.signal);
    onTestFinished(() => timeout.mockRestore());
    controller.abort();
  };
  const hang = (): Promise<never> => {
    limit.abort();
    return new Promise(() => undefined);
  };
  await expect(runUntil(job, "setAcl", stop, hang).ended).rejects.toThrow("ACL:\n  /app/x\n");
  await expect(stopCommand(job)).rejects.toThrow("ACL:\n  /app/x\n");
});
