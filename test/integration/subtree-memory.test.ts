/** Export, import and mirror with a heap that is too small for an object per znode. */
import { execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, test } from "vitest";
import { NodeList, formatSubtree, type SubtreeNode } from "../../src/subtree/index.ts";
import { openAcl } from "../../src/wire/index.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { ENTRY_POINT } from "../support/entry-point.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";

const HEAP = ["--max-old-space-size=40", "--max-semi-space-size=4"];
const PARENTS = 40;
const CHILDREN = 1000;
const COUNT = 1 + PARENTS * (1 + CHILDREN);

let ensemble: TestEnsemble;

beforeAll(async () => {
  ensemble = await TestEnsemble.start(1, { maxSessionTimeout: 120_000 });
});

afterAll(() => ensemble.dispose());

/** Long names make few znodes enough. The parents have large, incompressible values. */
function* nodesOf(parents: number): Generator<SubtreeNode> {
  const plain = { data: null, acl: openAcl, kind: "persistent", ttlMs: null, counter: 0 } as const;
  yield { ...plain, subpath: "", counter: parents };
  for (let parent = 0; parent < parents; parent++) {
    const subpath = `/${100 + parent}${"p".repeat(800)}`;
    yield { ...plain, subpath, data: randomBytes(200_000), counter: CHILDREN };
    for (let at = 0; at < CHILDREN; at++) yield { ...plain, subpath: `${subpath}/${1000 + at}` };
  }
}

function fileOf(parents: number): string {
  const header = { path: "/a", zxid: 1n, timeMs: 0, source: "", ephemeralCount: 0 };
  const nodes = NodeList.of(nodesOf(parents));
  return [...formatSubtree({ ...header, isConsistent: true, hasKinds: true, nodes }), ""].join(
    "\n",
  );
}

async function run(args: string[], input = ""): Promise<string> {
  const running = promisify(execFile)(process.execPath, [...HEAP, ENTRY_POINT, ...args], {
    maxBuffer: Infinity,
  });
  running.child.stdin?.on("error", () => undefined).end(input);
  return (await running).stdout;
}

test("a large subtree is imported, exported, mirrored and deleted", async () => {
  const [file, archive, server] = [fileOf(PARENTS), temporaryFolder(), ensemble.connectString()];
  const load = (text: string, ...flags: string[]) =>
    run(["import", "-", "-s", server, ...flags], text);
  const bodyOf = (text: string): string => text.slice(text.indexOf("\n"));
  await expect(load(`${file}{`)).rejects.toThrow("expected a JSON object");
  expect(await load(file)).toContain(`${COUNT} created`);

  await run(["backup", "create", archive, "-s", server]);
  for (const flags of [[], ["--exact"], ["--archive", archive]]) {
    const text = await run(["export", "/a", "-s", server, ...flags]);
    expect(bodyOf(text) === bodyOf(file), `export ${flags.join(" ")}`).toBe(true);
  }

  await expect(run(["shell", "-s", server, "mv", "/a", "/c"])).rejects.toThrow("too large for one");

  await run(["mirror", "start", `${server}/a`, `${server}/b`, "--once"]);
  expect(await load(file, "--to", "/b")).toContain(`${COUNT} unchanged`);
  expect(await load(fileOf(0), "--delete-extra")).toContain(`${COUNT - 1} deleted`);
});
