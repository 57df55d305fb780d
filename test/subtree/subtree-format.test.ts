import { expect, test } from "vitest";
import { NodeList, SubtreeError, SubtreeParser } from "../../src/subtree/index.ts";
import { absolutePathOf, formatSubtree } from "../../src/subtree/index.ts";
import type { Subtree, SubtreeNode } from "../../src/subtree/index.ts";
import { openAcl } from "../../src/wire/index.ts";
import { SLOW } from "../support/scale.ts";
import { fc } from "../support/seeded-fast-check.ts";

const header = {
  path: "/app",
  zxid: 0x100000007n,
  timeMs: Date.UTC(2026, 11, 18),
  source: "127.0.0.1:2181",
  isConsistent: true,
  hasKinds: true,
  ephemeralCount: 2,
} as const;

const plain = { data: null, acl: openAcl, kind: "persistent", ttlMs: null, counter: 0 } as const;

type Listed = Omit<Subtree, "nodes"> & { nodes: SubtreeNode[] };

function format(subtree: Listed): Iterable<string> {
  return formatSubtree({ ...subtree, nodes: NodeList.of(subtree.nodes) });
}

function parse(lines: Iterable<string>): Listed {
  const parser = new SubtreeParser("app.jsonl");
  for (const line of lines) parser.push(line);
  const subtree = parser.end();
  return { ...subtree, nodes: [...subtree.nodes] };
}

test("a subtree comes back as it was, whatever its data", SLOW, () => {
  const nodes = fc
    .record({
      data: fc.option(
        fc.oneof(
          fc.uint8Array().map((bytes) => Buffer.from(bytes)),
          fc.string({ unit: "binary" }).map((text) => Buffer.from(text)),
        ),
      ),
      perms: fc.integer({ min: 0, max: 31 }),
      id: fc.string({ unit: "binary" }),
      ttlMs: fc.option(fc.integer({ min: 1, max: 2 ** 40 - 1 })),
      counter: fc.integer({ min: 0, max: 2 ** 31 - 1 }),
    })
    .map(({ data, perms, id, ttlMs, counter }) => {
      const kind = ttlMs === null ? ("container" as const) : ("ttl" as const);
      return { data, acl: [{ perms, id: { scheme: "digest", id } }], kind, ttlMs, counter };
    });
  fc.assert(
    fc.property(fc.array(nodes, { minLength: 1 }), (list) => {
      const places = list.map((node, index): SubtreeNode => ({
        ...node,
        subpath: "/a".repeat(index),
      }));
      const subtree = { ...header, nodes: places };
      expect(parse(format(subtree))).toEqual(subtree);
    }),
  );
});

test("data is text where that loses nothing, and base64 otherwise", () => {
  const nodes: SubtreeNode[] = [
    { ...plain, subpath: "", data: Buffer.from("größe\n") },
    { ...plain, subpath: "/b", data: Buffer.from([0xff, 0]) },
  ];
  const [, text, binary] = [...format({ ...header, nodes })];
  expect(JSON.parse(text ?? "")).toEqual({
    path: "/app",
    data: "größe\n",
    acl: ["world:anyone:cdrwa"],
    kind: "persistent",
    counter: 0,
  });
  expect(JSON.parse(binary ?? "")).toMatchObject({ path: "/app/b", base64: "/wA=" });
});

test("a subtree of the root has plain paths", () => {
  const subtree = {
    ...header,
    path: "/",
    nodes: [
      { ...plain, subpath: "" },
      { ...plain, subpath: "/a" },
    ],
  };
  const lines = [...format(subtree)];
  expect(lines[2]).toContain('"path":"/a"');
  expect(parse(lines)).toEqual(subtree);
});

test.each([
  ["", "/app", "/app"],
  ["", "/", "/"],
  ["/shop", "/app", "/shop/app"],
  ["/shop", "/", "/shop"],
  [undefined, "/app", null],
])("with the chroot %j, an export of %s has the absolute path %s", (chroot, path, absolute) => {
  const { nodes, ...read } = parse(
    format({ ...header, chroot, path, nodes: [{ ...plain, subpath: "" }] }),
  );
  expect([read.path, absolutePathOf(read), nodes.length]).toEqual([path, absolute, 1]);
});

test.each(["/", "shop", "/shop/"])("the chroot %j is refused", (chroot) => {
  const lines = format({ ...header, chroot, nodes: [{ ...plain, subpath: "" }] });
  expect(() => parse(lines)).toThrow(`'chroot' is "${chroot}": expected a znode path`);
});

const good = [
  ...format({
    ...header,
    nodes: [
      { ...plain, subpath: "" },
      { ...plain, subpath: "/a" },
    ],
  }),
];

const added = '{"path":"/app/new","data":"1"}';

test("an added line needs only a path and data, with or without a corrected count", () => {
  const node: SubtreeNode = { ...plain, subpath: "/new", data: Buffer.from("1"), acl: [] };
  expect(parse([...good, added]).nodes.at(-1)).toEqual(node);
  const [first = "", root = "", last = ""] = good;
  expect(parse([first.replace('"nodes":2', '"nodes":3'), root, added, last]).nodes[1]).toEqual(
    node,
  );
  expect(parse([first.replace(',"last":"/app/a"', ""), root, added]).nodes[1]).toEqual(node);
});

test("the last node can be removed, with a corrected count", () => {
  const [first = "", root = ""] = good;
  expect(parse([first.replace('"nodes":2', '"nodes":1'), root]).nodes).toHaveLength(1);
});

test.each<[string, (lines: string[]) => string[], string]>([
  ["an empty file", () => [], "app.jsonl': it is empty"],
  ["other JSON", () => ["{}"], "line 1: expected a subtree from 'ensemble export'"],
  ["other text", () => ["hello"], "line 1: expected a JSON object"],
  [
    "a later format",
    ([first = ""]) => [first.replace('"format":1', '"format":2')],
    "'format' is 2",
  ],
  ["a cut file", (lines) => lines.slice(0, 2), "it has 1 znode, but its first line says 2"],
  ["a cut file with an added line", ([a = "", b = ""]) => [a, b, added], "it lacks '/app/a'"],
  ["a misspelt field", (lines) => edit(lines, '"acl"', '"acls"'), "line 3: 'acls' is unknown"],
  ["a node twice", ([a = "", b = ""]) => [a, b, b], "line 3: '/app' appears twice"],
  ["a node without its parent", ([a = "", , c = ""]) => [a, c], "line 2: '/app/a' comes before"],
  ["a node elsewhere", (lines) => edit(lines, '"/app/a"', '"/apple"'), "a path below '/app'"],
  ["an invalid path", (lines) => edit(lines, '"/app/a"', '"/app/../b"'), "a path below '/app'"],
  ["an unknown kind", (lines) => edit(lines, '"persistent"', '"odd"'), "'kind' is \"odd\""],
  ["a missing time to live", (lines) => edit(lines, '"persistent"', '"ttl"'), "'ttlMs' is missing"],
  ["a wrong ACL", (lines) => edit(lines, ":cdrwa", ":x"), "'acl' is \"world:anyone:x\""],
  ["no ACL", (lines) => edit(lines, '"world:anyone:cdrwa"', ""), "'acl' is []"],
  ["wrong base64", (lines) => edit(lines, '"data":null', '"base64":"?"'), "'base64' is \"?\""],
  ["no data", (lines) => edit(lines, '"data":null,', ""), "expected 'data' as text or null"],
  ["a negative counter", (lines) => edit(lines, '"counter":0', '"counter":-1'), "'counter' is -1"],
])("%s is refused", (_, change, message) => {
  const attempt = (): unknown => parse(change([...good]));
  expect(attempt).toThrow(SubtreeError);
  expect(attempt).toThrow("Cannot read 'app.jsonl'");
  expect(attempt).toThrow(message);
});

function edit(lines: readonly string[], text: string, other: string): string[] {
  return lines.map((line, index) => (index === 2 ? line.replace(text, other) : line));
}

test("characters that terminals obey are escaped, also in the header", () => {
  const nodes = [{ ...plain, subpath: "", data: Buffer.from("\u009b2J\u202e\u007f") }];
  const subtree = { ...header, path: "/a\u202e", nodes };
  expect([...format(subtree)].join("")).toMatch(/^[ -~]+$/u);
  expect(parse(format(subtree))).toEqual(subtree);
});

test("znodes are listed in the order of their whole paths", async () => {
  const subpaths = ["", "/b", "/a", "/a/z", "/a0", "/a-b", "/a-b/c", "/a/b", "/a/b/c", "/a/b.c"];
  for (let at = 0; at < 10_001; at++) subpaths.push(`/b/${(at * 7919) % 10_001}`);
  const { table } = NodeList.of(subpaths.map((subpath) => ({ ...plain, subpath })));
  const sorted = await table.listSorted(() => true);
  expect(Array.from(sorted, ({ subpath }) => subpath)).toEqual(subpaths.toSorted());
});
