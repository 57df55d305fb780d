/** `client.changes` on one server: what it yields, to whom, and from when on. */
import { readdirSync } from "node:fs";
import { Writable } from "node:stream";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { runChanges } from "../../src/cli/changes/run.ts";
import { Perms, connect, digestAcl, openAcl } from "../../src/index.ts";
import type { ChangeSet, ChangesOptions, EnsembleClient, ZkError } from "../../src/index.ts";
import { formatHex } from "../../src/wire/index.ts";
import { commandDeps } from "../cli/support/command-deps.ts";
import { collectGarbage } from "../support/collect-garbage.ts";
import { askFourLetterWord } from "../support/clients/four-letter-word.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { eventually } from "../support/eventually.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { CommandRun } from "./support/command-run.ts";
import { startLeader } from "./support/in-process-server.ts";

const OWNER = { auth: [{ scheme: "digest", auth: "owner:secret" }] };
const closed = [digestAcl("owner", "secret")];
const readable = [...closed, { perms: Perms.read, id: { scheme: "world", id: "anyone" } }];

async function start(settings = "") {
  const port = await startLeader(`admin.enableServer=false\nforceSync=no\n${settings}`);
  const address = `127.0.0.1:${port}`;
  const client = await connect(address, OWNER);
  onTestFinished(() => client.close());
  await client.create("/app");
  return { address, client, start: client.lastZxidSeen };
}

const brief = ({ changes }: ChangeSet): string =>
  changes
    .map((one) => `${one.type} ${one.path}${"data" in one ? `=${String(one.data)}` : ""}`)
    .join(", ");

/** Returns all that the loop yields up to the present. */
async function readAll(client: EnsembleClient, path: string, options: ChangesOptions) {
  await client.sync();
  const [end, sets] = [client.lastZxidSeen, [] as ChangeSet[]];
  for await (const set of client.changes(path, { ...options, progressMs: 10 })) {
    if (set.changes.length > 0) sets.push(set);
    if (set.zxid >= end) break;
  }
  return sets;
}

/** A server keeps 500 transactions in memory. A reader that is further behind needs the log. */
describe.each([
  ["memory", "", 0],
  ["the log", "snapCount=10", 500],
])("from %s", (_, settings, laterWrites) => {
  const writeElsewhere = (client: EnsembleClient) =>
    Promise.all(Array.from({ length: laterWrites }, () => client.setData("/", "x")));

  test("each transaction comes once and whole, as it came live", async () => {
    const { address, client, start: after } = await start(settings);
    const live = client.changes("/app", { after });
    const first = live.next();
    await client.sync();
    await client.create("/app/a", "1");
    await client.create("/apple", "elsewhere");
    await client.transaction().check("/app").setData("/app/a", "2").create("/other").commit();
    await client.transaction().create("/app/b", "3").delete("/app/a").commit();
    await expect(client.transaction().delete("/app/b").delete("/no").commit()).rejects.toThrow();
    await client.setAcl("/app/b", closed);
    const guest = await connect(address);
    for (const path of ["/app/e1", "/e", "/app/e2"])
      await guest.create(path, "", { mode: "ephemeral" });
    const { sessionId } = guest;
    await guest.close();
    await writeElsewhere(client);

    const sets = await readAll(client, "/app", { after });
    expect(sets.map(brief)).toEqual([
      "create /app/a=1",
      "setData /app/a=2",
      "create /app/b=3, delete /app/a",
      "setAcl /app/b",
      "create /app/e1=",
      "create /app/e2=",
      "delete /app/e1, delete /app/e2",
    ]);
    expect(sets[4]?.changes[0]).toMatchObject({ ephemeralOwner: sessionId, acl: openAcl });
    const stat = await client.exists("/app/b");
    expect(sets[2]).toMatchObject({ zxid: stat?.czxid, timeMs: stat?.ctimeMs });
    expect((await first).value).toEqual(sets[0]);
    for (const set of sets.slice(1)) expect((await live.next()).value).toEqual(set);
    await live.return();
    expect(await readAll(client, "/app", { after: sets[3]!.zxid })).toEqual(sets.slice(4));
  });

  test("a client sees only what it could read then, and can now", async () => {
    const { address, client, start: after } = await start(settings);
    await using stranger = await connect(address);
    await client.create("/app/opened", "secret", { acl: closed });
    await client.setData("/app/opened", "secret");
    await client.setAcl("/app/opened", readable);
    await client.setData("/app/opened", "public");
    await client.create("/app/closed", "regret");
    await client.setAcl("/app/closed", closed);
    await client.create("/app/folder", "", { acl: closed });
    await client.create("/app/folder/name", "open, but not listed");
    await client.create("/app/gone", "secret", { acl: closed });
    await client.delete("/app/gone");
    await client.create("/app/gone", "a namesake");
    await client.delete("/app/gone");
    await client
      .transaction()
      .create("/app/brief", "secret", { acl: closed })
      .delete("/app/brief")
      .commit();
    await writeElsewhere(client);

    const sets = await readAll(stranger, "/app", { after });
    expect(sets.map(brief)).toEqual([
      "setAcl /app/opened",
      "setData /app/opened=public",
      "create /app/gone=a namesake",
      "delete /app/gone",
    ]);
    expect(sets[0]?.hasHidden).toBe(true);
    expect(sets[0]?.changes[0]).toMatchObject({ acl: (await stranger.getAcl("/app/opened")).acl });
    expect(await readAll(client, "/app", { after })).toHaveLength(13);
    const snapshots = await readAll(stranger, "/app", {});
    expect(snapshots.map(brief)).toEqual(["create /app=, create /app/opened=public"]);
    expect(snapshots).toMatchObject([{ hasHidden: true }]);
    expect(await readAll(client, "/app", {})).toMatchObject([{ hasHidden: false }]);
    await expect(stranger.changes("/app/folder").next()).rejects.toMatchObject({ code: "noAuth" });
  });
});

test("a reader is told at once that a znode is hidden, and not at each change", async () => {
  const { address, client } = await start();
  await using stranger = await connect(address);
  await client.create("/app/a", "public");
  const feed = stranger.changes("/app");
  expect((await feed.next()).value).toMatchObject({ isSnapshot: true, hasHidden: false });
  await client.setAcl("/app/a", closed);
  const notice = { zxid: client.lastZxidSeen, hasHidden: true, changes: [] };
  expect((await feed.next()).value).toMatchObject(notice);
  const next = feed.next();
  for (const text of ["one", "two", "three"]) await client.setData("/app/a", text);
  await client.create("/app/b");
  expect((await next).value).toMatchObject({ hasHidden: true, changes: [{ path: "/app/b" }] });
  await feed.return();
});

test("forgotten ACLs are an error for those whom they may have kept out", async () => {
  const { address, client, start: after } = await start();
  await using stranger = await connect(address);
  await client.create("/other", "public");
  await client.create("/app/first", "secret", { acl: closed });
  await client.delete("/app/first");
  const path = `/app/${"x".repeat(100_000)}`;
  for (let count = 0; count < 50; count++) {
    await client.transaction().create(path, "", { acl: closed }).delete(path).commit();
  }
  await expect(readAll(stranger, "/app", { after })).rejects.toMatchObject({ code: "tooOld" });
  expect(await readAll(stranger, "/other", { after })).toHaveLength(1);
  expect(await readAll(client, "/app", { after })).toHaveLength(52);
});

test("a restarted server serves older logs, to those who could read their subtree", async () => {
  const ensemble = await TestEnsemble.layOut(1, { snapCount: 10, "autopurge.snapRetainCount": 99 });
  onTestFinished(() => ensemble.kill(1));
  await ensemble.startServer(1);
  await ensemble.whenServing();
  const owner = await connect(ensemble.connectString(1), OWNER);
  await owner.create("/app");
  const beforeSecret = owner.lastZxidSeen;
  await owner.create("/app/secret", "", { acl: closed });
  await owner.delete("/app/secret");
  await owner.create("/private", "", { acl: [digestAcl("other", "secret")] });
  const after = owner.lastZxidSeen;
  await owner.setData("/app", "kept");
  await owner.create("/team", "", { acl: closed });
  await owner.create("/team/lock", "", { acl: closed });
  await owner.delete("/team/lock");
  await eventually("there are later snapshots", async () => {
    await owner.setData("/", "x");
    const names = readdirSync(`${ensemble.member(1).dataFolder}/version-2`);
    return names.filter((name) => /^snapshot\.\w+$/u.test(name)).length > 4;
  });
  await owner.close();
  await ensemble.process(1).stop();
  await ensemble.startServer(1);
  await ensemble.whenServing();
  const stranger = await connect(ensemble.connectString(1));
  onTestFinished(() => stranger.close());
  await using again = await connect(ensemble.connectString(1), OWNER);
  expect(await readAll(again, "/team", { after })).toHaveLength(3);
  expect((await readAll(stranger, "/app", { after })).map(brief)).toEqual([
    expect.stringContaining("/app=kept"),
  ]);
  await expect(readAll(stranger, "/app", { after: beforeSecret })).rejects.toMatchObject({
    code: "tooOld",
  });
});

test("forgotten ACLs need only READ, and their hashes stay hidden without ADMIN", async () => {
  const { client, start: after } = await start();
  const acl = [digestAcl("owner", "secret", Perms.all & ~Perms.admin)];
  await client.create("/app/team", "", { acl });
  const masked = (await client.getAcl("/app/team")).acl;
  await client.create("/app/own", "", { acl: closed });
  await client.transaction().delete("/app/team").delete("/app/own").commit();
  const path = `/locks/${"x".repeat(100_000)}`;
  await client.create("/locks");
  for (let count = 0; count < 50; count++) {
    await client.transaction().create(path, "", { acl }).delete(path).commit();
  }
  const changes = (await readAll(client, "/app", { after })).flatMap((set) => set.changes);
  expect(masked).not.toEqual(acl);
  expect(changes).toMatchObject([{ acl: masked }, { acl: closed }, {}, {}]);
});

test("a recursive watch gets no events that are meant for a loop", async () => {
  const { client, start: after } = await start();
  const paths: string[] = [];
  await client.addWatch("/", ({ path }) => paths.push(path), { recursive: true });
  const loop = client.changes("/app", { after, progressMs: 60_000 });
  await loop.next();
  await Promise.all([loop.next(), client.create("/app/a")]);
  expect(paths).toEqual(["/app/a"]);
});

test("a snapshot and getChildrenWithData stay within outstandingMax", async () => {
  const { address, client } = await start();
  await Promise.all(Array.from({ length: 50 }, (_, at) => client.create(`/app/${at}`)));
  await using small = await connect(address, { outstandingMax: 20 });
  const reads = vi.spyOn(small, "getData");
  await small.changes("/app").next();
  expect.soft(reads).toHaveBeenCalledTimes(51);
  expect((await small.getChildrenWithData("/app")).size).toBe(50);
});

test("a snapshot of a subtree that keeps changing is that of one zxid", async () => {
  const { address, client, start: after } = await start();
  await using writer = await connect(address);
  const paths = Array.from({ length: 1500 }, (_, at) => `/app/${at}`);
  await client.multi(paths.map((path) => ({ type: "create", path, data: "0" })));
  let isDone = false;
  const writing = (async () => {
    for (let count = 1; !isDone; count++) {
      const [one, other] = [paths[(count * 7) % 1500]!, paths[(count * 11 + 1) % 1500]!];
      const all = writer.transaction().setData(one, `${count}`).delete(other);
      await all.create(other, `${count}`).create(`${other}/a`).delete(`${other}/a`).commit();
    }
  })();
  const [snapshot] = await readAll(client, "/app", {});
  isDone = true;
  await writing;
  const copy = new Map([["/app", ""]]);
  for (const { zxid, changes } of await readAll(client, "/app", { after })) {
    if (zxid > snapshot!.zxid) break;
    for (const change of changes) {
      if ("data" in change) copy.set(change.path, String(change.data));
      else copy.delete(change.path);
    }
  }
  expect(snapshot?.isSnapshot).toBe(true);
  expect(new Set(copy.values()).size).toBeGreaterThan(3);
  const values = snapshot!.changes.map(
    (one) => [one.path, "data" in one && String(one.data)] as const,
  );
  expect(new Map(values)).toEqual(copy);
});

test("readers that take nothing hold bounded memory, and miss nothing", async () => {
  const { client, start: after } = await start();
  const paths = Array.from({ length: 60 }, (_, at) => `/app/${at}`);
  const loops = paths.map((path) => client.changes(path, { after }));
  for (const path of paths) await client.create(path);
  for (const loop of loops) await loop.next();
  const buffersOf = (): number => {
    collectGarbage();
    collectGarbage();
    return process.memoryUsage().arrayBuffers;
  };
  const before = buffersOf();
  for (let count = 0; count < 30; count++) {
    await Promise.all(paths.map((path) => client.setData(path, Buffer.alloc(100_000, count))));
  }
  // 180 MB were written. The server also has its tree, its newest transactions and its buffers.
  expect(buffersOf() - before).toBeLessThan(130e6);
  const readOn = async (loop: (typeof loops)[number]): Promise<void> => {
    for (let count = 0; count < 30; count++) {
      const change = (await loop.next()).value?.changes[0];
      expect(change?.type === "setData" && [change.version, change.data?.[0]]).toEqual([
        count + 1,
        count,
      ]);
    }
  };
  await Promise.all(loops.map(readOn));
});

test("a thousand readers each get their own, from the log and live", async () => {
  const { client, start: after } = await start();
  const paths = Array.from({ length: 1000 }, (_, at) => `/app/${at}`);
  await Promise.all(paths.map((path) => client.create(path, "old")));
  const loops = paths.map((path) => client.changes(path, { after }));
  const nextOfAll = () => Promise.all(loops.map(async (loop) => brief((await loop.next()).value!)));
  expect(await nextOfAll()).toEqual(paths.map((path) => `create ${path}=old`));
  const next = nextOfAll();
  await Promise.all(paths.map((path) => client.setData(path, "new")));
  expect(await next).toEqual(paths.map((path) => `setData ${path}=new`));
});

test("paths are below the chroot, and the servers' own nodes are left out", async () => {
  const { address, client } = await start();
  await using inside = await connect(`${address}/app`);
  await inside.create("/a", "1");
  expect((await readAll(inside, "/", {})).map(brief)).toEqual(["create /=, create /a=1"]);
  await client.create("/zookeeper/quota/app");
  expect((await readAll(client, "/", { after: 0n })).map(brief)).toEqual([
    "create /app=",
    "create /app/a=1",
  ]);
});

test("what cannot be followed is an error, and a closed client or a signal ends the loop", async () => {
  const { client, start: after } = await start("ensemble.maxChangeReaders=1");
  const codeOf = (path: string, options: ChangesOptions) =>
    client
      .changes(path, options)
      .next()
      .catch((error: unknown) => (error as ZkError).code);
  expect(await codeOf("/app", { after: after + 9n })).toBe("otherHistory");
  expect(await codeOf("/app", { after: 5n })).toBe("otherHistory");
  expect(await codeOf("/app", { after, history: "another" })).toBe("otherHistory");
  expect(await codeOf("/zookeeper", {})).toBe("badArguments");
  expect(() => client.changes("/app", { after: 5 as never })).toThrow(/bigint/u);
  expect(() => client.changes("/app", { zxid: after } as never)).toThrow(/'after' instead/u);
  let beats = 0;
  for await (const { zxid } of client.changes("/app", { after, progressMs: 5 })) {
    if (zxid === after && ++beats === 3) break;
  }
  const stop = new AbortController();
  const stopped = client.changes("/app", { signal: stop.signal });
  await stopped.next();
  const waiting = stopped.next();
  expect(await codeOf("/app", {})).toBe("quotaExceeded");
  stop.abort(new Error("enough"));
  await expect(waiting).rejects.toThrow("enough");
  const last = client.changes("/app");
  await last.next();
  const end = last.next();
  await client.close();
  expect(await end).toEqual({ done: true, value: undefined });
});

test("the command prints a line for each transaction, and goes on after a zxid", async () => {
  const { address, client } = await start();
  const run = (...words: string[]) =>
    new CommandRun(temporaryFolder(), "changes", "/app", "-s", address, ...words);
  const first = run("--json");
  const { zxid, history } = JSON.parse((await first.match(/^.*\n/u))[0]) as {
    zxid: string;
    history: string;
  };
  await client.transaction().create("/app/a", "one").create("/app/b", Buffer.of(255)).commit();
  const [line] = await first.match(/^.*"isSnapshot":false.*\n/mu);
  expect((JSON.parse(line) as ChangeSet).changes).toMatchObject([
    { type: "create", path: "/app/a", data: { text: "one" } },
    { type: "create", path: "/app/b", data: { base64: "/w==" } },
  ]);
  first.child.kill("SIGTERM");
  expect(await first.exit).toBe(0);
  await run("--after", zxid, "--history", history).match(/^0x\w+ 20.*\n {2}create path=\/app\/a /u);
  const wrong = run("--after", "0x900000001");
  expect(await wrong.exit).toBe(5);
  expect(wrong.output).toMatch(/has no transaction 0x900000001.*without --after/u);
});

test("the command holds at most two blocks for a slow reader, which gets every line", async () => {
  const { address: server, client, start: after } = await start();
  const paths = Array.from({ length: 2000 }, (_, index) => `/app/${index}`);
  await Promise.all(paths.map((path) => client.create(path, "x".repeat(500))));
  const stop = Promise.withResolvers<undefined>();
  let [text, heldBytes] = ["", 0];
  const stdout = new Writable({
    write(chunk: Buffer, _encoding, done) {
      setTimeout(() => {
        heldBytes = Math.max(heldBytes, this.writableLength);
        text += chunk.toString();
        if (text.includes('"/app/1999"')) stop.resolve(undefined);
        done();
      }, 5);
    },
  });
  const flags = {
    server,
    timeout: "60s",
    sessionTimeout: "30s",
    json: true,
    after: formatHex(after),
  };
  const onStopSignal = (handler: () => void): void => void stop.promise.then(handler);
  await runChanges("/app", flags, commandDeps({ stdout, onStopSignal }));
  expect(text.match(/\/app\/\d+/gu)).toEqual(paths);
  expect(heldBytes).toBeLessThan(140_000);
});

test("the command tells hidden changes from none", async () => {
  const { address, client } = await start();
  await client.create("/app/a");
  const words = ["changes", "/app", "-s", address, "--progress", "100ms"];
  const run = new CommandRun(temporaryFolder(), ...words);
  await run.match(/^0x\w+ snapshot$/mu);
  await client.create("/elsewhere");
  await run.match(/^0x\w+ no changes$/mu);
  await client.setAcl("/app/a", closed);
  await run.match(/^0x\w+ hidden changes$/mu);
  run.child.kill("SIGTERM");
  expect(await run.exit).toBe(0);
});

test("a second signal ends the command inside a snapshot that nobody reads", async () => {
  const { address, client } = await start("4lw.commands.whitelist=*");
  for (const name of ["a", "b", "c"]) await client.create(`/app/${name}`, "x".repeat(900_000));
  const run = new CommandRun(temporaryFolder(), "changes", "/app", "-s", address, "--json");
  onTestFinished(() => void run.child.stdout?.resume());
  run.child.stdout?.once("data", () => run.child.stdout?.pause());
  await run.match(/"isSnapshot":true/u);
  run.child.kill("SIGTERM");
  const metrics = () => askFourLetterWord("127.0.0.1", Number(address.split(":")[1]), "mntr");
  await expect.poll(metrics).toMatch(/zk_global_sessions\t1\n/u);
  expect([run.child.exitCode, run.child.signalCode]).toEqual([null, null]);
  run.child.kill("SIGTERM");
  await expect.poll(() => run.child.signalCode).toBe("SIGTERM");
});

test("a reader is limited apart from the watches of its identity, and shows in the metrics and in top", async () => {
  // The watch on the member list already reaches the limit.
  const { address, client } = await start(
    "ensemble.limits.watches=1\n4lw.commands.whitelist=*\nadmin.enableServer=true\nadmin.serverPort=0",
  );
  const follow = () => client.changes("/app", { progressMs: 5 });
  const metrics = () => askFourLetterWord("127.0.0.1", Number(address.split(":")[1]), "mntr");
  const first = follow();
  await first.next();
  await expect(follow().next()).rejects.toMatchObject({ code: "quotaExceeded" });
  expect(await metrics()).toMatch(/ensemble_change_readers\t1/u);
  const top = new CommandRun(".", "top", "-s", address, "--json");
  const pull = () => first.next().then(() => top.output);
  await expect.poll(pull).toContain('"/app"');
  await first.return();
  await expect.poll(metrics).toMatch(/ensemble_change_readers\t0/u);
  await follow().next();
});
