import { expect, test } from "vitest";
import { SubtreeError, describeStep, formatEntry, targetRootOf } from "../../src/subtree/index.ts";
import { batchSteps } from "../../src/subtree/plan-batches.ts";
import { Identity } from "../../src/subtree/rules/index.ts";
import type { ImportPlan, Subtree, SubtreeNode } from "../../src/subtree/index.ts";
import { CHILD_COUNTER_MAX, counterOf, openAcl } from "../../src/wire/index.ts";
import { fc } from "../support/seeded-fast-check.ts";
import { planOf, type PresentNode } from "./plan-of.ts";

const options = { root: "/app", deletesExtra: true, raiseMax: 100 } as const;

function node(place: string, fields: Partial<SubtreeNode> = {}): SubtreeNode {
  const plain = { data: null, acl: openAcl, kind: "persistent", ttlMs: null, counter: 0 } as const;
  return { ...plain, subpath: place, ...fields };
}

function live(place: string, fields: Partial<PresentNode> = {}): PresentNode {
  return { ...node(place), version: 0, aversion: 0, isEphemeral: false, ...fields };
}

function describePlan({ steps }: ImportPlan): string[] {
  return Array.from(steps(), describeStep);
}

test("what is missing is created, parents first, and a counter rises to what it was", async () => {
  const wanted = [
    node("", { counter: 1 }),
    node("/q", { counter: 9 }),
    node("/q/n-7"),
    node("/q/n-8"),
  ];
  const plan = await planOf(wanted, [], options);
  expect(describePlan(plan)).toEqual([
    "create /app",
    "create /app/q",
    "raise the counter of /app/q by 7",
    "create /app/q/n-7",
    "create /app/q/n-8",
  ]);
  expect(plan).toMatchObject({
    changeCount: 11,
    created: 4,
    changed: 0,
    deleted: 0,
    unchanged: 0,
    extra: 0,
  });
});

test("a node without an ACL keeps its own, or gets that of its parent", async () => {
  const of = (id: string) => [{ perms: 31, id: { scheme: "digest", id } }];
  const silent = ["/old", "/new", "/old/new", "/new/new"].map((place) => node(place, { acl: [] }));
  const wanted = [node("", { acl: of("file") }), ...silent];
  const present = [live("", { acl: of("live") }), live("/old", { acl: of("own") })];
  const aclsOf = async (keepsPresent: boolean): Promise<string[]> =>
    Array.from(
      (await planOf(wanted, present, { ...options, keepsPresent })).steps(),
      (step) => `${step.type} ${step.path} ${"node" in step ? step.node.acl[0]?.id.id : ""}`,
    );
  expect(await aclsOf(false)).toEqual([
    "create /app/new file",
    "create /app/old/new own",
    "create /app/new/new file",
    "setAcl /app file",
  ]);
  expect(await aclsOf(true)).toEqual([
    "create /app/new live",
    "create /app/old/new own",
    "create /app/new/new live",
  ]);
  expect(describePlan(await planOf([node("", { acl: [] })], present.slice(0, 1), options))).toEqual(
    [],
  );
  await expect(planOf([node("", { acl: [] })], [], options)).rejects.toThrow("expected 'acl'");
});

test("only differences change, under the versions that were compared", async () => {
  const acl = [{ perms: 1, id: { scheme: "world", id: "anyone" } }];
  const wanted = [node(""), node("/a", { data: Buffer.from("1") }), node("/b", { acl })];
  const present = [
    live("", { counter: 50 }),
    live("/a", { data: Buffer.from("2"), version: 3 }),
    live("/b", { aversion: 4 }),
    live("/c", { version: 5 }),
    live("/c/d", { version: 6 }),
  ];
  const plan = await planOf(wanted, present, options);
  expect([...plan.steps()]).toMatchObject([
    { type: "delete", path: "/app/c/d", version: 6 },
    { type: "delete", path: "/app/c", version: 5 },
    { type: "setData", path: "/app/a", version: 3 },
    { type: "setAcl", path: "/app/b", aversion: 4 },
  ]);
  expect(plan).toMatchObject({ created: 0, changed: 2, deleted: 2, unchanged: 1, extra: 0 });
  const steps = [5, 6].map((version) => ({ type: "delete", path: "/app/c", version }) as const);
  expect(steps.map(plan.has)).toEqual([true, false]);
  const kept = await planOf(wanted, present, { ...options, deletesExtra: false });
  expect(kept).toMatchObject({ deleted: 0, extra: 2 });
});

test("ephemeral nodes of clients stay, with the nodes above them", async () => {
  const present = [live(""), live("/a"), live("/a/b", { isEphemeral: true }), live("/a/c")];
  const plan = await planOf([node("")], present, options);
  expect(describePlan(plan)).toEqual(["delete /app/a/c"]);
  expect(plan.extra).toBe(2);
  const occupied = (): unknown => planOf([node(""), node("/a"), node("/a/b")], present, options);
  await expect(occupied()).rejects.toThrow("Cannot import '/app/a/b': an ephemeral znode");
});

test("a counter that is too far away is refused before anything changes", async () => {
  const wanted = [node("", { counter: 101 })];
  expect(describePlan(await planOf(wanted, [live("", { counter: 1 })], options))).toHaveLength(1);
  const attempt = (): unknown => planOf(wanted, [live("")], options);
  await expect(attempt()).rejects.toThrow(SubtreeError);
  await expect(attempt()).rejects.toThrow("must rise by 101");
  await expect(attempt()).rejects.toThrow("--raise-max 101");
});

test("a counter that is used up begins again, and one that is nearly so needs consent", async () => {
  const plan = (counter: number) => planOf([node("", { counter })], [live("")], options);
  expect(await plan(CHILD_COUNTER_MAX)).toMatchObject({ changeCount: 0, usedUp: [options.root] });
  await expect(plan(CHILD_COUNTER_MAX - 1)).rejects.toThrow(/limit is \d+: --no-counters/u);
});

test("transactions have all operations in order, and are bounded", () => {
  const sizes = fc.array(fc.integer({ min: 0, max: 100_000 }), { minLength: 1, maxLength: 1500 });
  fc.assert(
    fc.property(sizes, fc.integer({ min: 0, max: 5000 }), (bytes, count) => {
      const steps = [
        ...bytes.map((size, index) => {
          const data = Buffer.alloc(size);
          return { type: "create", path: `/${index}`, node: node("", { data }) } as const;
        }),
        { type: "raise", path: "/q", count, name: ".n" } as const,
      ];
      const batches = [...batchSteps(steps)];
      const ops = batches.flatMap((batch) => (batch.type === "multi" ? batch.ops : []));
      expect(ops).toHaveLength(bytes.length + 2 * count);
      expect(ops.slice(0, bytes.length).map(({ path }) => path)).toEqual(
        steps.slice(0, -1).map(({ path }) => path),
      );
      expect(batches.reduce((sum, { changeCount }) => sum + changeCount, 0)).toBe(
        bytes.length + count,
      );
      for (const batch of batches) {
        if (batch.type !== "multi") continue;
        const data = batch.ops.map((op) => ("data" in op ? (op.data?.length ?? 0) : 0));
        const isSmall = data.reduce((sum, size) => sum + size, 0) <= 128 * 1024;
        expect(batch.ops.length <= 500 && isSmall).toBe(true);
        // A node that raises a counter is gone at the end of its transaction.
        expect(batch.ops.filter(({ type }) => type === "delete")).toHaveLength(
          batch.ops.filter(({ path }) => path === "/q/.n").length / 2,
        );
      }
    }),
    { numRuns: 30 },
  );
});

test("counterOf() undoes what servers do to the number before clients see it", () => {
  const stat = { czxid: 0n, mzxid: 0n, ctimeMs: 0, mtimeMs: 0, version: 0, aversion: 0 } as const;
  const rest = { ...stat, ephemeralOwner: 0n, dataLength: 0, pzxid: 0n };
  fc.assert(
    fc.property(
      fc.integer({ min: 0, max: 2 ** 31 - 1 }),
      fc.integer({ min: 0, max: 1e6 }),
      (count, left) => {
        const numChildren = Math.min(count, left);
        const cversion = (count * 2 - numChildren) | 0;
        expect(counterOf({ ...rest, cversion, numChildren })).toBe(count);
      },
    ),
  );
});

test("with keepsPresent, only missing nodes are created, also beside an ephemeral one", async () => {
  const acl = [{ perms: 1, id: { scheme: "world", id: "anyone" } }];
  const wanted = [node("", { data: Buffer.from("old"), acl }), node("/gone"), node("/taken")];
  const present = [live("", { data: Buffer.from("new") }), live("/taken", { isEphemeral: true })];
  const plan = await planOf(wanted, present, { ...options, keepsPresent: true });
  expect(describePlan(plan)).toEqual(["create /app/gone"]);
});

test("with keepsPresent, the plan names the znodes that differ and are kept", async () => {
  const acl = [{ perms: 1, id: { scheme: "world", id: "anyone" } }];
  const data = Buffer.from("old");
  const wanted = [
    node(""),
    node("/acl", { acl }),
    node("/data", { data }),
    node("/silent", { acl: [] }),
  ];
  const present = [live(""), live("/acl"), live("/data"), live("/silent", { acl })];
  const plan = await planOf(wanted, present, { ...options, keepsPresent: true });
  expect([plan.differing, ...plan.differingPaths()]).toEqual([2, "/app/acl", "/app/data"]);
  expect((await planOf(wanted, present, options)).differing).toBe(0);
});

test("quota is freed before it is used, and a container never lacks a child", async () => {
  const [short, long] = [Buffer.from("1"), Buffer.from("123")];
  const wanted = [
    node(""),
    node("/box", { kind: "container" }),
    node("/box/new", { data: long }),
    node("/grows", { data: long }),
    node("/leaf"),
    node("/queue", { kind: "container", counter: 5 }),
    node("/queue/first"),
    node("/shrinks", { data: short }),
  ];
  const present = ["", "/box", "/box/old", "/box/older", "/grows"].map((place) => live(place));
  const plan = await planOf(wanted, [...present, live("/shrinks", { data: long })], options);
  expect(describePlan(plan)).toEqual([
    expect.stringMatching(/^delete .app.box.old/u),
    "change the data of /app/shrinks",
    "create /app/queue",
    "create /app/queue/first",
    "raise the counter of /app/queue by 4",
    "change the data of /app/grows",
    expect.stringMatching(/^delete .app.box.old/u),
    "create /app/box/new",
    "create /app/leaf",
  ]);
});

test("a read-only parent is opened to the writer alone, and a later run closes it", async () => {
  const acl = [{ perms: 17, id: { scheme: "world", id: "anyone" } }];
  const writer = new Identity([{ scheme: "ip", id: "10.0.0.1" }]);
  const wanted = [node("", { acl }), node("/a", { acl })];
  const keeping = { ...options, keepsPresent: true };
  const writesOf = (plan: ImportPlan): string[] =>
    Array.from(plan.writes(), (step) => {
      const entries = "node" in step ? step.node.acl.map(formatEntry) : [];
      return `${step.type} ${step.path} ${entries.join()}`;
    });
  const plan = await planOf(wanted, [live("", { acl })], keeping, writer);
  expect(describePlan(plan)).toEqual(["create /app/a"]);
  expect(writesOf(plan)).toEqual([
    "setAcl /app world:anyone:ra,ip:0.0.0.0:,ip:10.0.0.1:cdrwa",
    "create /app/a world:anyone:ra",
    "setAcl /app world:anyone:ra",
  ]);
  expect(plan.changeCount).toBe(3);
  const [first] = plan.writes();
  const opened = live("", { acl: first?.type === "setAcl" ? first.node.acl : [], aversion: 1 });
  const rest = await planOf(wanted, [opened], keeping, writer);
  expect(writesOf(rest)).toEqual(writesOf(plan).slice(1));
  expect([rest.differing, rest.steps().every(plan.has)]).toEqual([0, true]);
  expect(writesOf(await planOf(wanted, [live("", { acl })], keeping))).toHaveLength(1);
});

test.each([
  ["/shop/a", "", "", "/shop/a"],
  ["/shop/a", "", "/shop", "/a"],
  ["/shop", "", "/shop", "/"],
  ["/a", "/shop", "", "/shop/a"],
  ["/shop", "/shop", "/shop", "/shop"],
  ["/a", undefined, "/shop", "/a"],
  ["/shop/a", undefined, "", "/shop/a"],
  ["/shop/a", undefined, "/shop", /does not say .* --to \/a$/u],
  ["/shopping", "", "/shop", /outside the chroot '\/shop'.* --to \/shopping$/u],
  ["/a", "/bank", "/shop", /'\/bank\/a': it is outside/u],
])("%s, read through chroot %s and written through '%s'", (path, chroot, through, expected) => {
  const find = (): string => targetRootOf({ path, chroot } as Subtree, through);
  if (typeof expected === "string") expect(find()).toBe(expected);
  else expect(find).toThrow(expected);
});
