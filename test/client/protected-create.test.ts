/** Tests of creates with missing parents and lost replies, on a tree in memory. */
import { expect, test } from "vitest";
import { createProtected, createWithParents } from "../../src/client/protected-create.ts";
import type { CreatingClient } from "../../src/client/protected-create.ts";
import { ZkError, type CreateOptions } from "../../src/client/index.ts";
import { parentPath, type Stat } from "../../src/wire/index.ts";

type Fault = "lost before" | "lost after" | "none";

/** A tree whose creates meet the given faults, one after the other. */
class FaultyTree implements CreatingClient {
  readonly nodes = new Map<string, CreateOptions["mode"]>([["/", "persistent"]]);
  readonly faults: Fault[];
  readonly hasEnded = false;
  hasContainers = true;

  constructor(...faults: Fault[]) {
    this.faults = faults;
  }

  async createWithStat(
    path: string,
    _data: unknown,
    options: CreateOptions,
  ): Promise<{ path: string; stat: Stat }> {
    const made = await this.create(path, _data, options);
    return { path: made, stat: {} as Stat };
  }

  create(path: string, _data: unknown, { mode, signal }: CreateOptions): Promise<string> {
    const fault = this.faults.shift() ?? "none";
    const lost = ZkError.withCode("connectionLoss", "create", { path, outcomeUnknown: true });
    if (fault === "lost before") return Promise.reject(lost);
    if (mode === "container" && !this.hasContainers) return fail("unimplemented");
    if (!this.nodes.has(parentPath(path))) return fail("noNode");
    if (this.nodes.has(path)) return fail("nodeExists");
    this.nodes.set(path, mode);
    if (signal?.aborted === true) return Promise.reject(signal.reason as Error);
    return fault === "lost after" ? Promise.reject(lost) : Promise.resolve(path);
  }

  exists(path: string): Promise<Stat | null> {
    return Promise.resolve(this.nodes.has(path) ? ({} as Stat) : null);
  }

  getChildren(path: string): Promise<{ children: string[]; stat: Stat }> {
    const children = this.below(path).map((child) => child.slice(path.length + 1));
    return Promise.resolve({ children, stat: {} as Stat });
  }

  sync(): Promise<void> {
    return Promise.resolve();
  }

  delete(path: string): Promise<void> {
    this.nodes.delete(path);
    return Promise.resolve();
  }

  multi(): Promise<never> {
    return fail("unimplemented");
  }

  reportError(error: unknown): void {
    throw error;
  }

  below(path: string): string[] {
    return [...this.nodes.keys()].filter((node) => node.startsWith(`${path}/`));
  }
}

function fail(code: ZkError["code"]): Promise<never> {
  return Promise.reject(ZkError.withCode(code, "create"));
}

test("missing parents are created, as containers where the server knows them", async () => {
  const tree = new FaultyTree();
  await createWithParents(tree, "/a/b/c", "", { parents: "container", mode: "ephemeral" });
  expect([...tree.nodes]).toEqual([
    ["/", "persistent"],
    ["/a", "container"],
    ["/a/b", "container"],
    ["/a/b/c", "ephemeral"],
  ]);
  const old = new FaultyTree();
  old.hasContainers = false;
  await createWithParents(old, "/a/b/c", "", { parents: "container" });
  expect(old.nodes.get("/a/b")).toBe("persistent");
});

test("without `parents`, a missing parent is an error", async () => {
  const created = createWithParents(new FaultyTree(), "/a/b", "", {});
  await expect(created).rejects.toMatchObject({ code: "noNode" });
});

test.each<Fault[][]>([
  [["none"]],
  [["lost before"]],
  [["lost after"]],
  [["lost before", "lost after"]],
  [["lost before", "lost before", "none"]],
])("a protected create with the faults %j makes one node", async (faults) => {
  const tree = new FaultyTree();
  await tree.create("/q", "", {});
  tree.faults.push(...faults);
  const { path } = await createProtected(tree, "/q/item-", "", {});
  expect(path).toMatch(/^\/q\/_c_[0-9a-f-]{36}-item-$/u);
  expect(tree.below("/q")).toEqual([path]);
});

test("a protected create that is given up leaves nothing behind", async () => {
  const tree = new FaultyTree();
  await tree.create("/q", "", {});
  const signal = AbortSignal.abort(new Error("enough"));
  await expect(createProtected(tree, "/q/item-", "", { signal })).rejects.toThrow("enough");
  await expect.poll(() => tree.below("/q")).toEqual([]);
});
