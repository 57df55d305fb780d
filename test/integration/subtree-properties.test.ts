/**
 * Holds every tool that writes a subtree to the same rules, for random trees, ACLs, types, tenants,
 * quotas, chroots, concurrent writes and an interruption.
 */
import { expect, test } from "vitest";
import { ZkError, digestAcl } from "../../src/client/index.ts";
import type { SubtreeNode } from "../../src/subtree/index.ts";
import { publicPerms } from "../../src/tree/index.ts";
import { Perms, isSameAcl, openAcl, type Acl } from "../../src/wire/index.ts";
import { eventually } from "../support/eventually.ts";
import { fc } from "../support/seeded-fast-check.ts";
import { Server, TOOLS, type Intercept, type Job, type Write } from "./support/copy-tools.ts";

const CASES = 30;
/** Two znodes that every transaction of the concurrent writer sets to one value. */
const TWINS = ["/x", "/y"];

const everybody = (perms: number): Acl[] => [{ ...openAcl[0]!, perms }];
const [me, other] = [digestAcl("me", "secret"), digestAcl("other", "secret")];
const ACLS = {
  open: openAcl,
  readOnly: everybody(Perms.read | Perms.admin),
  mine: [me],
  shared: [me, { ...other, perms: Perms.read }],
  administered: [other, { ...me, perms: Perms.read | Perms.admin }],
  /** Only a superuser can ever change such a copy again. */
  frozen: everybody(Perms.read),
};
type AclName = keyof typeof ACLS;

interface Drawn {
  readonly subpath: string;
  readonly data: string;
  readonly acl: AclName;
  readonly kind: SubtreeNode["kind"];
  /** Children that it has had and lost. */
  readonly gap: number;
}

function treesWith(acls: readonly AclName[]): fc.Arbitrary<Drawn[]> {
  const content = fc.record({
    data: fc.constantFrom("1", "2", "a longer value"),
    acl: fc.constantFrom(...acls),
    kind: fc.constantFrom("persistent", "container", "ttl"),
    gap: fc.constantFrom(0, 0, 3),
  });
  const paths = fc.array(fc.constantFrom("/a", "/b", "/c"), { minLength: 1, maxLength: 3 });
  const contents = fc.array(content, { minLength: 20, maxLength: 20 });
  return fc.tuple(fc.array(paths, { maxLength: 6 }), contents).map(([leaves, all]) => {
    const above = leaves.flatMap((names) => names.map((_, at) => names.slice(0, at + 1).join("")));
    const subpaths = [...new Set(["", ...above])].sort();
    const nodes = subpaths.map((subpath, at): Drawn => {
      const { kind, ...rest } = all[at]!;
      // The servers would delete an empty container at some time.
      const isLeaf = !subpaths.some((one) => one.startsWith(`${subpath}/`));
      const isPlain = subpath === "" || (kind === "container" && isLeaf);
      return { ...rest, subpath, kind: isPlain ? "persistent" : kind };
    });
    const twin = { data: "0000", acl: "open", kind: "persistent", gap: 0 } as const;
    return [...nodes, ...TWINS.map((subpath) => ({ ...twin, subpath }))];
  });
}

const changeable = ["open", "readOnly", "mine", "shared", "administered"] as const;
const cases = fc.record({
  earlier: treesWith(changeable),
  tree: treesWith([...changeable, "frozen"]),
  place: fc.constantFrom("plain", "inheriting", "tenant", "tenant", "hardQuota"),
  unit: fc.constantFrom("znodes", "bytes"),
  room: fc.constantFrom("tight", "tight", "short"),
  hasChroot: fc.boolean(),
  isBusy: fc.boolean(),
  fault: fc.constantFrom("none", "killed", "lostReply"),
  faultAt: fc.nat(3),
});
type Case = typeof cases extends fc.Arbitrary<infer Value> ? Value : never;
type Tool = keyof typeof TOOLS;

/** One case, below a znode of its own. */
class Trial {
  readonly name: string;
  readonly base: string;
  readonly root: string;
  readonly tool: Tool;
  readonly drawn: Case;
  /** What an earlier run has written. */
  readonly earlier: readonly Drawn[];
  /** What the target has in the end. */
  readonly result: readonly Drawn[];

  constructor(tool: Tool, drawn: Case, index: number) {
    this.name = `t${index}`;
    this.base = `/${this.name}`;
    this.root = `${this.base}/app`;
    this.tool = tool;
    this.drawn = drawn;
    this.earlier = tool === "cp" ? [] : drawn.earlier;
    const isExtra = ({ subpath }: Drawn) => !drawn.tree.some((one) => one.subpath === subpath);
    this.result = [...drawn.tree, ...(tool === "import" ? this.earlier.filter(isExtra) : [])];
  }

  /** Leaves room for the one znode with which a counter rises, unless the quota is too short. */
  get limit(): number {
    const { place, room } = this.drawn;
    if (place !== "tenant" && place !== "hardQuota") return Infinity;
    const spare = this.#sizeOf({ subpath: "/a/a/a/.n", data: "" });
    const wanted = this.#usage(this.result) + (room === "tight" ? spare : -1);
    return Math.max(wanted, this.#usage(this.earlier) + spare);
  }

  get isOverQuota(): boolean {
    return this.#usage(this.result) > this.limit;
  }

  get mustFit(): boolean {
    return this.#usage([...this.result, { subpath: "/a/a/a/.n", data: "" }]) <= this.limit;
  }

  #usage(nodes: readonly Pick<Drawn, "subpath" | "data">[]): number {
    const { place, unit } = this.drawn;
    const base = unit === "znodes" ? 1 : Number(place === "tenant") * this.base.length;
    return nodes.reduce((sum, node) => sum + this.#sizeOf(node), base);
  }

  #sizeOf({ subpath, data }: Pick<Drawn, "subpath" | "data">): number {
    const { place, unit } = this.drawn;
    if (unit === "znodes") return 1;
    return data.length + (place === "tenant" ? (this.root + subpath).length : 0);
  }
}

/** Replaces all below the root, which stays, because a mirror knows its source by it. */
async function build({ admin }: Server, root: string, nodes: readonly Drawn[]): Promise<void> {
  await admin.ensurePath(root);
  for (const name of (await admin.getChildren(root)).children) {
    await admin.deleteSubtree(`${root}/${name}`);
  }
  const [top, ...rest] = nodes as [Drawn, ...Drawn[]];
  await admin.setAcl(root, ACLS[top.acl]);
  const passing = nodes.flatMap(({ subpath, gap }) =>
    Array<string>(gap).fill(`${root}${subpath}/g`),
  );
  await admin.multi([
    { type: "setData", path: root, data: top.data },
    ...rest.map(({ subpath, data, acl, kind }) => {
      const mode =
        kind === "ttl" ? { mode: "persistentWithTtl", ttlMs: 3_600_000 } : { mode: kind };
      return { type: "create", path: root + subpath, data, acl: ACLS[acl], ...mode } as never;
    }),
    ...passing.flatMap((path) => [
      { type: "create", path } as const,
      { type: "delete", path } as const,
    ]),
  ]);
}

async function whileBusy<Result>({ source, root }: Job, work: Promise<Result>): Promise<Result> {
  const state = { isOver: false };
  const over = work.finally(() => (state.isOver = true));
  const writes = async (): Promise<void> => {
    for (let value = 1; !state.isOver && value < 10_000; value++) {
      const data = String(value).padStart(4, "0");
      await source.admin.multi(TWINS.map((twin) => ({ type: "setData", path: root + twin, data })));
    }
  };
  await Promise.allSettled([over, writes()]);
  return over;
}

/** Notes the writes to copies in `log`, and lets the drawn one fail. */
function watching(log: Write[], { fault, faultAt }: Pick<Case, "fault" | "faultAt">): Intercept {
  let count = 0;
  return async (writes, send) => {
    const ofCopies = writes.filter(({ path }) => !path.startsWith("/ensemble-mirror"));
    if (ofCopies.length === 0) return send();
    const at = count++;
    if (fault === "killed" && at >= faultAt) throw new Error("killed");
    log.push(...ofCopies);
    const result = await send();
    if (fault !== "lostReply" || at !== faultAt) return result;
    throw ZkError.withCode("connectionLoss", "write");
  };
}

function expectLocked(copies: readonly SubtreeNode[]): void {
  expect(copies.filter(({ acl }) => acl.some(({ perms }) => perms === 0))).toEqual([]);
}

async function expectCopied(trial: Trial, job: Job, { isLatest }: { isLatest: boolean }) {
  const { tool, drawn, earlier, result, name, root } = trial;
  const [originals, copies] = await Promise.all([job.source.nodes(root), job.target.nodes(root)]);
  expect(copies.map(({ subpath }) => subpath)).toEqual(result.map(({ subpath }) => subpath).sort());
  const copyAt = (subpath: string) => copies.find((copy) => copy.subpath === subpath)!;
  expect(copyAt("/x").data).toEqual(copyAt("/y").data);
  expectLocked(copies);
  for (const { subpath, data, acl, kind, counter } of originals) {
    const copy = copyAt(subpath);
    if (isLatest || !TWINS.includes(subpath)) expect(String(copy.data), subpath).toBe(String(data));
    expect(copy.counter, subpath).toBeGreaterThanOrEqual(counter);
    const isNew = !earlier.some((node) => node.subpath === subpath);
    if (isNew) expect(copy.kind, subpath).toBe(tool === "mirror" ? "persistent" : kind);
    if (drawn.place === "tenant") {
      expect(copy.acl).toEqual([{ perms: Perms.all, id: { scheme: "sasl", id: name } }]);
    } else if (drawn.place === "inheriting" && publicPerms(acl) !== 0) {
      expect(Object.values(ACLS).filter((one) => !publicPerms(one))).toContainEqual(copy.acl);
    } else expect(copy.acl, subpath).toEqual(acl);
  }
}

/** Each write to such a copy needs an interim ACL, which no replayed transaction can set. */
async function locksTwins({ target, root }: Job): Promise<boolean> {
  const { acl } = await target.admin.getAcl(`${root}/x`);
  return isSameAcl(acl, ACLS.administered);
}

async function check(trial: Trial, source: Server, target: Server): Promise<string> {
  const { tool, drawn, base, root } = trial;
  const user = drawn.place === "tenant" ? trial.name : "me";
  const job = { source, target, root, user, chroot: drawn.hasChroot ? base : "" };
  const run = async (faults: Parameters<typeof watching>[1] = { fault: "none", faultAt: 0 }) => {
    const log: Write[] = [];
    const error = await TOOLS[tool]({ ...job, intercept: watching(log, faults) }).catch(String);
    const emptied = log.filter(({ type, data }) => type === "setData" && String(data) === "");
    expect(emptied).toEqual([]);
    return { log, error };
  };
  if (trial.earlier.length > 0) {
    await build(source, root, trial.earlier);
    expect((await run()).error).toBeUndefined();
  }
  await build(source, root, drawn.tree);
  const before = await target.nodes(base);
  const first = await (drawn.isBusy ? whileBusy(job, run(drawn)) : run(drawn));
  if (first.error === undefined) await expectCopied(trial, job, { isLatest: !drawn.isBusy });
  else if (first.error.includes("not a consistent snapshot")) {
    expect(await locksTwins(job), first.error).toBe(true);
    expect([tool, drawn.isBusy]).toEqual(["mirror", true]);
    expectLocked(await target.nodes(root));
  } else if (first.error !== "Error: killed") {
    expect(first.error).toMatch(/quota/u);
    expect(trial.mustFit, first.error).toBe(false);
    // A chroot hides ZooKeeper's quotas, but a mirror has none.
    const isChecked = tool === "mirror" || !(drawn.place === "hardQuota" && drawn.hasChroot);
    if (isChecked && trial.isOverQuota) expect(await target.nodes(base)).toEqual(before);
  }
  if (!trial.mustFit) return first.error === undefined ? "copied" : "refused";
  if (tool === "cp") await target.admin.deleteSubtree(root).catch(() => undefined);
  expect((await run()).error).toBeUndefined();
  await expectCopied(trial, job, { isLatest: true });
  const again = await run();
  expect(again.log).toEqual([]);
  expect(again.error).toEqual(tool === "cp" ? expect.stringContaining("exists") : undefined);
  return first.error === undefined ? "copied" : "interrupted";
}

test.each(Object.keys(TOOLS) as Tool[])(
  "%s leaves a real state of the source or fails, and a second run writes nothing",
  async (tool) => {
    const trials = fc.sample(cases, CASES).map((drawn, index) => new Trial(tool, drawn, index));
    const at = (place: Case["place"]) => trials.filter(({ drawn }) => drawn.place === place);
    const inheriting = at("inheriting").map(({ base }) => base);
    const source = await Server.start();
    const target = await Server.start(
      ["enforceQuota=true", `ensemble.acl.inherit=${["/none", ...inheriting].join()}`],
      at("tenant").flatMap(({ name, base, limit, drawn }) => [
        `${name}.path=${base}\n${name}.password=secret`,
        `${name}.${drawn.unit}=${limit}`,
      ]),
    );
    const outcomes = new Set<string>();
    for (const trial of trials) {
      const { base, drawn, limit } = trial;
      if (drawn.place === "tenant") {
        await eventually("the tenant is ready", async () => !!(await target.admin.exists(base)));
      } else await target.admin.create(base, null, { acl: ACLS.mine });
      if (drawn.place === "hardQuota") {
        await target.setQuota(
          base,
          `${drawn.unit === "znodes" ? "count" : "byte"}HardLimit=${limit}`,
        );
      }
      await check(trial, source, target).then(
        (outcome) => outcomes.add(outcome),
        (error: unknown) => expect.soft(error, JSON.stringify({ base, ...drawn })).toBeUndefined(),
      );
    }
    expect(outcomes).toContain("copied");
  },
);
