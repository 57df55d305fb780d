/** An export or a copy is a state that existed, with its types, whatever others write meanwhile. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { seededRandom } from "../../src/base/index.ts";
import { registerSubtree } from "../../src/cli/index.ts";
import { EnsembleClient, digestAcl, type TransactionOp } from "../../src/client/index.ts";
import { withStoredOwner } from "../../src/client/index.ts";
import { readSubtree, type SubtreeNode } from "../../src/subtree/index.ts";
import { PathFilter } from "../../src/subtree/mirror/index.ts";
import { CONTAINER_OWNER, openAcl, parentPath, type Acl } from "../../src/wire/index.ts";
import { ShellRun } from "../cli/shell/support/run-shell.ts";
import { runCommands } from "../cli/support/run-commands.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { eventually } from "../support/eventually.ts";
import { connect } from "../support/strict-client.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { ACCOUNTS_SUM, READS, beforeEachRead } from "./support/busy-accounts.ts";
import { createBusyAccounts, sumOfAccounts } from "./support/busy-accounts.ts";
import { Site, mirrorOnce } from "./support/mirror-site.ts";

const TTL_MS = 3_600_000;
const TENANTS = "shop.path=/shop\nshop.password=secret\nbank.path=/bank\nbank.password=other\n";
const onProgress = (): void => undefined;

let ensemble: TestEnsemble;
let feedless: TestEnsemble;

beforeAll(async () => {
  // No container is reaped during the tests.
  const types = { extendedTypesEnabled: true, "znode.container.checkIntervalMs": TTL_MS };
  ensemble = await TestEnsemble.layOut(1, types);
  const file = join(ensemble.folder, "tenants");
  writeFileSync(file, `closeRoot=false\n${TENANTS}`);
  writeFileSync(ensemble.member(1).zooCfgPath, `ensemble.tenants.file=${file}\n`, { flag: "a" });
  await ensemble.start("ensemble");
  feedless = await TestEnsemble.start(1, { ...types, "ensemble.maxChangeReaders": 0 });
});

afterAll(() => Promise.all([ensemble.dispose(), feedless.dispose()]));

async function open(address: string, login?: string): Promise<EnsembleClient> {
  const auth = login === undefined ? [] : [{ scheme: "digest", auth: login }];
  const client = await connect(address, { auth });
  onTestFinished(() => client.close());
  return client;
}

async function exported(...words: string[]) {
  const file = join(temporaryFolder(), "export");
  const { error, remarks } = await runCommands([registerSubtree], ["export", ...words, "-o", file]);
  const lines = error === undefined ? readFileSync(file, "utf8").trim().split("\n") : [];
  const [header, ...nodes] = lines.map((line) => JSON.parse(line) as Record<string, unknown>);
  return { error, remarks, header, nodes, file };
}

/** Random transactions on a few paths, and the subtree after each. */
class History {
  readonly states: { zxid: bigint; nodes: SubtreeNode[]; ephemeralCount: number }[] = [];
  readonly #nodes = new Map<string, SubtreeNode & { isEphemeral: boolean }>();
  readonly #client: EnsembleClient;
  readonly #root: string;
  readonly #random: ReturnType<typeof seededRandom>;
  #last = Promise.resolve();

  constructor(client: EnsembleClient, root: string, seed: number) {
    this.#client = client;
    this.#root = root;
    this.#random = seededRandom(seed);
  }

  /** Commits one transaction, after all earlier ones. */
  step(): Promise<void> {
    return (this.#last = this.#last.then(() => this.#commit()));
  }

  async #commit(): Promise<void> {
    const subpath = this.#pickPath();
    const node = this.#nodes.get(subpath);
    if (node !== undefined && this.#pick([true, false, false, false])) {
      const acl: Acl[] = [...openAcl, ...this.#pick([[], [digestAcl("a", "b")]])];
      this.#nodes.set(subpath, { ...node, acl });
      await this.#client.setAcl(this.#root + subpath, acl);
    } else {
      const ops = [subpath, this.#pickPath(), this.#pickPath()].flatMap((at) => this.#change(at));
      if (ops.length === 0) return;
      await this.#client.multi(ops);
    }
    const all = [...this.#nodes.values()].sort((one, other) =>
      one.subpath < other.subpath ? -1 : 1,
    );
    const nodes = all.flatMap(({ isEphemeral, ...rest }) => (isEphemeral ? [] : [rest]));
    const ephemeralCount = all.length - nodes.length;
    this.states.push({ zxid: this.#client.lastZxidSeen, nodes, ephemeralCount });
  }

  #change(subpath: string): TransactionOp[] {
    const [path, node] = [this.#root + subpath, this.#nodes.get(subpath)];
    const data = Buffer.from(String(this.#random.next()));
    if (node === undefined) return this.#create(subpath, data);
    if (this.#pick([true, false])) {
      this.#nodes.set(subpath, { ...node, data });
      return [{ type: "setData", path, data }];
    }
    const doomed = [...this.#nodes.keys()].filter((other) => other.startsWith(subpath)).sort();
    if (doomed.length > 4) return [];
    for (const other of doomed) this.#nodes.delete(other);
    return doomed.reverse().map((other) => ({ type: "delete", path: this.#root + other }));
  }

  #create(subpath: string, data: Buffer): TransactionOp[] {
    const above = subpath.slice(0, -2);
    const parent = subpath === "" ? undefined : this.#nodes.get(above);
    if (subpath !== "" && parent === undefined) return this.#create(above, data);
    if (parent?.isEphemeral === true) return [];
    if (parent !== undefined) this.#nodes.set(above, { ...parent, counter: parent.counter + 1 });
    const kind = this.#pick(["persistent", "container", "ttl"] as const);
    const isEphemeral = kind === "persistent" && subpath !== "" && this.#pick([true, false]);
    const ttlMs = kind === "ttl" ? TTL_MS + this.states.length : null;
    this.#nodes.set(subpath, { subpath, data, acl: openAcl, kind, ttlMs, counter: 0, isEphemeral });
    const create = { type: "create", path: this.#root + subpath, data } as const;
    if (kind === "ttl") return [{ ...create, mode: "persistentWithTtl", ttlMs: ttlMs ?? 0 }];
    return [{ ...create, mode: isEphemeral ? "ephemeral" : kind }];
  }

  #pickPath(): string {
    const length = this.#pick([0, 1, 1, 2, 2, 2, 3, 3]);
    return Array.from({ length }, () => this.#pick(["/a", "/b", "/c"])).join("");
  }

  #pick<T>(choices: readonly T[]): T {
    return choices[Math.floor(this.#random.next() * choices.length)]!;
  }
}

test.each([1, 2, 3])("under random writes, it is the state of its zxid (seed %i)", async (seed) => {
  const writer = await open(ensemble.connectString());
  const root = `/random-${seed}/top`;
  await writer.create(parentPath(root));
  const reader = await open(ensemble.connectString() + parentPath(root));
  const history = new History(writer, root, seed);
  for (let count = 0; count < 30; count++) await history.step();
  beforeEachRead(() => history.step());
  for (let count = 0; count < 15; count++) {
    const { nodes, zxid, ...found } = await readSubtree(reader, "/top", { onProgress });
    const state = history.states.findLast((past) => past.zxid <= zxid)!;
    expect([[...nodes], found.ephemeralCount]).toEqual([state.nodes, state.ephemeralCount]);
    expect(found).toMatchObject({ isConsistent: true, hasKinds: true });
  }
});

test("a tenant exports, copies and moves its busy subtree with the types", async () => {
  const address = `${ensemble.connectString()}/shop`;
  const writer = await open(address, "shop:secret");
  await eventually("the tenant has its root", async () => (await writer.exists("/")) !== null);
  const login = join(temporaryFolder(), "login");
  writeFileSync(login, "digest:shop:secret");
  const access = ["-s", address, "--auth-file", login];
  const shell = (...words: string[]) => new ShellRun(["shell", ...access, ...words]).done;
  await createBusyAccounts(writer, "/busy");
  const kinds = [{ kind: "persistent" }, { kind: "container" }, { kind: "ttl", ttlMs: TTL_MS }];

  for (const flags of [[], ["--exact"]]) {
    const { header, nodes, remarks } = await exported("/busy", ...access, ...flags);
    expect(header).toMatchObject({ path: "/busy", chroot: "/shop", consistent: true, kinds: true });
    expect(nodes).toMatchObject(kinds);
    expect(nodes.reduce((sum, { data }) => sum + Number(data), 0)).toBe(ACCOUNTS_SUM);
    expect(remarks.join()).not.toContain("warning");
  }

  expect(await shell("cp", "-r", "/busy", "/copy")).toMatchObject({ exitCode: 0, told: "" });
  expect(await shell("mv", "/copy", "/moved")).toMatchObject({ exitCode: 0, told: "" });
  expect(await sumOfAccounts(writer, "/moved")).toBe(ACCOUNTS_SUM);
  expect((await exported("/moved", ...access)).nodes).toMatchObject(kinds);
  expect(await shell("cp", "/busy/box/short", "/one")).toMatchObject({ exitCode: 0, told: "" });
  expect((await exported("/one", ...access)).nodes).toMatchObject(kinds.slice(2));
});

test.each([
  ["/unreadable", 0],
  ["/hashed", 1],
])("a closed znode that appears meanwhile below %s fails the read", async (root, perms) => {
  const [writer, reader] = [
    await open(ensemble.connectString()),
    await open(ensemble.connectString()),
  ];
  const acl = [{ ...openAcl[0]!, perms }, digestAcl("a", "b")];
  await writer.create(root);
  let reads = 0;
  beforeEachRead(async () => {
    if (++reads === 2) await writer.create(`${root}/x`, "", { acl });
  });
  await expect(readSubtree(reader, root, { onProgress })).rejects.toMatchObject({
    code: "access",
    message: expect.stringContaining(`Cannot read '${root}/x'`),
  });
});

test("without a feed, a busy subtree fails unless the user accepts that", async () => {
  const access = ["-s", feedless.connectString()];
  const shell = (...words: string[]) => new ShellRun(["shell", ...access, ...words]).done;
  const writer = await open(feedless.connectString());
  await createBusyAccounts(writer, "/busy");
  const message = /it keeps changing.*ensemble\.maxChangeReaders.*--allow-inconsistent/u;

  const { error } = await exported("/busy", ...access);
  expect(error).toMatchObject({ code: "conflict", message: expect.stringMatching(message) });
  const refused = await shell("cp", "-r", "/busy", "/copy");
  expect(refused).toMatchObject({ exitCode: 5, told: expect.stringMatching(message) });
  expect(await writer.exists("/copy")).toBeNull();

  const { header, remarks, file } = await exported("/busy", ...access, "--allow-inconsistent");
  expect(header).toMatchObject({ consistent: false, kinds: true });
  expect(remarks.join()).toContain("not a consistent snapshot");
  const imported = (...words: string[]) =>
    runCommands([registerSubtree], ["import", file, ...access, "--to", "/imported", ...words]);
  expect((await imported()).error).toMatchObject({
    exitCode: 3,
    message: expect.stringContaining("--allow-inconsistent"),
  });
  expect((await imported("--dry-run")).remarks.join()).toContain("not a consistent snapshot");
  expect(await writer.exists("/imported")).toBeNull();
  expect((await imported("--allow-inconsistent")).remarks.join()).toContain("not a consistent");
  expect(await writer.exists("/imported/box/short")).not.toBeNull();
  const accepted = await shell("cp", "-r", "--allow-inconsistent", "/busy", "/copy");
  expect(accepted).toMatchObject({
    exitCode: 0,
    told: expect.stringContaining("not a consistent"),
  });
  // The writes of other subtrees do not count.
  expect((await exported("/copy", ...access)).header).toMatchObject({ consistent: true });
});

test("without a feed, the values of ephemeral znodes may keep changing", async () => {
  const [writer, reader] = [
    await open(feedless.connectString()),
    await open(feedless.connectString()),
  ];
  await writer.create("/members");
  await writer.create("/members/one", "", { mode: "ephemeral" });
  beforeEachRead(() => writer.setData("/members/one", "alive"));
  const found = await readSubtree(reader, "/members", { onProgress });
  expect(found).toMatchObject({ isConsistent: true, ephemeralCount: 1 });
});

test("without a feed, a one-time mirror of a busy subtree fails unless that is accepted", async () => {
  const [east, west] = [await Site.at(feedless.connectString()), await Site.start()];
  await createBusyAccounts(east.client, "/accounts");
  await expect(mirrorOnce(east, west, { source: east.end("/accounts") })).rejects.toMatchObject({
    code: "conflict",
    message: expect.stringMatching(/keeps changing.*--allow-inconsistent/u),
  });
  await mirrorOnce(east, west, { source: east.end("/accounts"), allowsInconsistent: true });
});

test("without a feed, a one-time mirror sees a late ACL, and ignores what it does not copy", async () => {
  const [east, west] = [await Site.at(feedless.connectString()), await Site.start()];
  await east.create({ "/app/deep/leaf": "1", "/app/excluded": "", "/elsewhere": "" });
  await east.client.create("/app/member", "", { mode: "ephemeral" });
  const acl = [...openAcl, { perms: 1, id: { scheme: "ip", id: "127.0.0.1" } }];
  let isChanged = false;
  beforeEachRead(async () => {
    const paths = ["/app/member", "/app/excluded", "/elsewhere"];
    await east.client.multi(paths.map((path) => ({ type: "setData", path, data: "new" })));
    if (isChanged || (await west.client.exists("/app")) === null) return;
    isChanged = true;
    await east.client.setAcl("/app/deep", acl);
  });
  await mirrorOnce(east, west, { filter: new PathFilter([], ["/excluded"]) });
  expect(await west.acl("/app/deep")).toEqual(acl);
});

test("without a feed, a one-time mirror notices a write during its look at ephemerals", async () => {
  const [east, west] = [await Site.at(feedless.connectString()), await Site.start()];
  await east.create({ "/late/x": "0" });
  await east.client.create("/late/member", "", { mode: "ephemeral" });
  const { root, connect: connectSource } = east.end("/late");
  const connectBusy = async (): Promise<EnsembleClient> => {
    const client = await connectSource();
    const [sync, exists] = [client.sync.bind(client), client.exists.bind(client)];
    client.sync = async (...call) => {
      await east.client.setData("/late/member", "alive");
      return sync(...call);
    };
    client.exists = async (...call) => {
      if (call[0] === "/late/member") await east.client.setData("/late/x", "0");
      return exists(...call);
    };
    return client;
  };
  const run = mirrorOnce(east, west, { source: { root, connect: connectBusy } });
  await expect(run).rejects.toThrow("keeps changing");
});

test("only a client that may read a znode learns its type", async () => {
  const address = ensemble.connectString();
  const [owner, other] = [await open(address, "a:b"), await open(address)];
  const acl = [digestAcl("a", "b")];
  await owner.create("/typed");
  const after = owner.lastZxidSeen;
  await owner.create("/typed/closed", "", { mode: "container", acl });
  await owner.create("/typed/open", "", { mode: "container" });
  await expect(other.getAcl("/typed/closed", withStoredOwner)).rejects.toMatchObject({
    code: "noAuth",
  });
  const plain = await owner.getAcl("/typed/closed");
  expect(await owner.getAcl("/typed/closed", withStoredOwner)).toEqual({
    acl,
    stat: { ...plain.stat, ephemeralOwner: CONTAINER_OWNER },
  });
  for await (const { changes } of other.changes("/typed", { after, ...withStoredOwner })) {
    if (changes.length === 0) continue;
    expect(changes).toMatchObject([{ path: "/typed/open", storedOwner: CONTAINER_OWNER }]);
    break;
  }
});

test("a read that loses its server replays from another one", async () => {
  const three = await TestEnsemble.start(3, {
    extendedTypesEnabled: true,
    maxSessionTimeout: 120_000,
  });
  onTestFinished(() => three.dispose());
  await using reader = await connect(three.connectString(await three.followers()), {
    sessionTimeoutMs: 120_000,
  });
  await using writer = await connect(three.connectString([await three.whenLed()]));
  await createBusyAccounts(writer, "/busy");
  const lost = three.ids.filter((id) => three.connectString([id]) === reader.server);
  let killing: Promise<void> | undefined;
  const { nodes, ...found } = await readSubtree(reader, "/busy", {
    onProgress: () => void (killing ??= three.kill(lost)),
  });
  await killing;
  expect(lost).toHaveLength(1);
  expect(reader.server).not.toBe(three.connectString(lost));
  expect(found).toMatchObject({ isConsistent: true, hasKinds: true });
  expect([...nodes].reduce((sum, { data }) => sum + Number(String(data)), 0)).toBe(ACCOUNTS_SUM);
});

test("the requests grow with the subtree, and not with the tree or the writes", async () => {
  const [writer, reader] = [
    await open(ensemble.connectString()),
    await open(ensemble.connectString()),
  ];
  await createBusyAccounts(writer, "/counted");
  await readSubtree(reader, "/counted", { onProgress });
  const reads = READS.flatMap((name) => vi.spyOn(EnsembleClient.prototype, name).mock.contexts);
  // The data and ACL of three znodes, and the children of two.
  expect(reads.filter((client) => client === reader)).toHaveLength(8);
});
