/** Tests random requests against the laws that hold for all requests. */
import { describe, expect, test } from "vitest";
import { DataTree } from "../../src/tree/index.ts";
import { scaled } from "../support/scale.ts";
import { digestFromScratch } from "./support/digest-from-scratch.ts";
import { OpCode, SnapshotBodyDecoder, encodeSnapshotBody, openAcl } from "../../src/wire/index.ts";
import type { Acl, MultiOp } from "../../src/wire/index.ts";
import {
  LeaderRig,
  copyTree,
  createBody,
  deleteBody,
  describeTree,
  multiBody,
  noBody,
  sessionBody,
  setAclBody,
  setDataBody,
} from "./support/leader-rig.ts";
import { fc } from "../support/seeded-fast-check.ts";

type Call = readonly [type: number, body: Buffer];

interface Request {
  readonly type: number;
  readonly body: Buffer;
  readonly sessionId: bigint;
}

/** Few paths, so that requests affect each other. At first all parents but the deepest exist. */
const path = fc.constantFrom("/a", "/é", "/a/a", "/a/b", "/a/a/a", "/é/b", "/é/b/a");

const firstPaths = ["/a", "/é", "/a/a", "/é/b"];

const data = fc.constantFrom("", "v", "value of some length", "x".repeat(600));

const acl = fc.constantFrom<readonly Acl[]>(
  openAcl,
  [{ perms: 31, id: { scheme: "ip", id: "127.0.0.1" } }],
  [{ perms: 31, id: { scheme: "ip", id: "127.0.0.0/8" } }],
);

const version = fc.constantFrom(-1, -1, -1, -1, 0, 1);
const flags = fc.constantFrom(0, 0, 0, 1, 1, 2, 3);

const multiOp: fc.Arbitrary<MultiOp> = fc.oneof(
  fc.record({ path, data, acl, flags }).map((fields): MultiOp => ({
    type: OpCode.create2,
    request: { ...fields, data: Buffer.from(fields.data), ttlMs: undefined },
  })),
  fc.record({ path, version }).map((request): MultiOp => ({ type: OpCode.delete, request })),
  fc.record({ path, version }).map((request): MultiOp => ({ type: OpCode.check, request })),
  fc.record({ path, data, version }).map((fields): MultiOp => ({
    type: OpCode.setData,
    request: { ...fields, data: Buffer.from(fields.data) },
  })),
);

const sessionId = fc.constantFrom(1n, 2n, 3n);

const call: fc.Arbitrary<Call> = fc.oneof(
  {
    weight: 6,
    arbitrary: fc
      .record({ path, data, acl, flags })
      .map(({ path: at, ...fields }) => [OpCode.create, createBody(at, fields)] as Call),
  },
  {
    weight: 1,
    arbitrary: fc
      .tuple(path, fc.constantFrom(0, 4))
      .map(([at, mode]) => [OpCode.createContainer, createBody(at, { flags: mode })] as Call),
  },
  {
    weight: 6,
    arbitrary: fc.tuple(path, version).map((args) => [OpCode.delete, deleteBody(...args)] as Call),
  },
  {
    weight: 3,
    arbitrary: fc
      .tuple(path, fc.option(data), version)
      .map((args) => [OpCode.setData, setDataBody(...args)] as Call),
  },
  {
    weight: 2,
    arbitrary: fc
      .tuple(path, acl, version)
      .map((args) => [OpCode.setACL, setAclBody(...args)] as Call),
  },
  {
    weight: 3,
    arbitrary: fc
      .array(multiOp, { minLength: 1, maxLength: 4 })
      .map((ops) => [OpCode.multi, multiBody(ops)] as Call),
  },
  { weight: 1, arbitrary: fc.constant<Call>([OpCode.createSession, sessionBody(4000)]) },
  { weight: 2, arbitrary: fc.constant<Call>([OpCode.closeSession, noBody]) },
);

const request: fc.Arbitrary<Request> = fc
  .tuple(call, sessionId)
  .map(([[type, body], id]) => ({ type, body, sessionId: id }));

const requests = fc.array(request, { maxLength: 60 });

/** Requests, each with the number of snapshot nodes that are written after it. */
const requestsAndSteps = fc.array(fc.tuple(request, fc.constantFrom(0, 0, 0, 0, 0, 1)), {
  maxLength: 100,
});

/** Returns a leader whose tree has the first nodes. */
function populated(windowMax = 0, options = {}, caller = {}): LeaderRig {
  const rig = new LeaderRig({ windowMax, ...options });
  for (const each of firstPaths) rig.run(OpCode.create, createBody(each), caller);
  return rig;
}

function send(rig: LeaderRig, { type, body, sessionId: id }: Request, caller = {}): void {
  rig.propose(type, body, { ...caller, sessionId: id });
}

describe("random requests", () => {
  test.each(["Enforced", "Open"])("have the same outcomes for an %s tenant", (kind) => {
    const tenant = { name: "a", path: "/a", acl: kind, adopt: false, znodes: 999, bytes: 1e6 };
    const tenancy = { closeRoot: false, tenants: [tenant] };
    const caller = { authInfo: [{ scheme: "super", id: "" }] };
    const withoutAcls = (key: string, value: unknown) =>
      key === "acl" ? undefined : typeof value === "bigint" ? String(value) : value;
    fc.assert(
      fc.property(requests, fc.nat(20), (all, windowMax) => {
        const [plain, owned] = [{}, { tenancy: () => tenancy }].map((options) => {
          const rig = populated(windowMax, options, caller);
          for (const each of all) send(rig, each, caller);
          rig.applyAll();
          expect(rig.mismatches).toEqual([]);
          return rig.log.map(({ txn }) => JSON.stringify(sortPaths(txn), withoutAcls));
        });
        expect(owned).toEqual(plain);
      }),
      { numRuns: scaled(100) },
    );
  });

  test("give the tree the predicted digest, however many requests are pending", () => {
    fc.assert(
      fc.property(requests, fc.nat(20), (all, windowMax) => {
        const rig = populated(windowMax);
        for (const each of all) send(rig, each);
        rig.applyAll();
        expect(rig.mismatches).toEqual([]);
        expect(rig.preparer.pendingCount).toBe(0);
      }),
      { numRuns: scaled(150) },
    );
  });

  test("give the same result with and without pending requests", () => {
    fc.assert(
      fc.property(requests, fc.integer({ min: 1, max: 20 }), (all, windowMax) => {
        const direct = populated();
        const windowed = populated(windowMax);
        for (const rig of [direct, windowed]) {
          for (const each of all) send(rig, each);
          rig.applyAll();
        }
        expect(windowed.log.map(({ txn }) => sortPaths(txn))).toEqual(
          direct.log.map(({ txn }) => sortPaths(txn)),
        );
        expect(describeTree(windowed.tree)).toEqual(describeTree(direct.tree));
      }),
      { numRuns: scaled(100) },
    );
  });

  test("keep the digest equal to one computed from scratch", () => {
    fc.assert(
      fc.property(requests, (all) => {
        const rig = populated();
        for (const each of all) send(rig, each);
        rig.applyAll();
        expect(rig.tree.digest).toBe(digestFromScratch(rig.tree));
      }),
      { numRuns: scaled(100) },
    );
  });

  test("have the same effect on a tree that was restored from a snapshot", () => {
    fc.assert(
      fc.property(requests, requests, (before, after) => {
        const rig = populated();
        for (const each of before) send(rig, each);
        rig.applyAll();
        const startZxid = rig.tree.lastProcessedZxid;
        const copy = copyTree(rig.tree);
        expect(describeTree(copy)).toEqual(describeTree(rig.tree));
        for (const each of after) send(rig, each);
        rig.applyAll();
        for (const { header, txn } of rig.log) {
          if (header.zxid > startZxid) copy.apply(header, txn);
        }
        expect(describeTree(copy)).toEqual(describeTree(rig.tree));
      }),
      { numRuns: scaled(50) },
    );
  });

  test("give the live tree when replayed over a snapshot that was written meanwhile (ZOOKEEPER-3127, 3145, 3306, 4846)", () => {
    fc.assert(
      fc.property(requests, requestsAndSteps, (before, during) => {
        const rig = populated();
        for (const each of before) send(rig, each);
        rig.applyAll();
        const startZxid = rig.tree.lastProcessedZxid;
        const restoring = DataTree.restore();
        const decoder = new SnapshotBodyDecoder(restoring.sink);
        const chunks = encodeSnapshotBody(rig.tree, 1);
        const writeSome = (count: number): void => {
          for (let step = 0; step < count; step++) {
            const next = chunks.next();
            if (next.done !== true) decoder.push(next.value);
          }
        };
        writeSome(1);
        for (const [each, steps] of during) {
          send(rig, each);
          rig.applyAll();
          writeSome(steps);
        }
        for (const chunk of chunks) decoder.push(chunk);
        const restored = restoring.finish(startZxid);
        for (const { header, txn } of rig.log) {
          if (header.zxid > startZxid) restored.apply(header, txn);
        }
        expect(describeTree(restored)).toEqual(describeTree(rig.tree));
      }),
      { numRuns: scaled(200) },
    );
  });
});

/** Sorts the paths of a closed session, because they have no order. */
function sortPaths(txn: unknown): unknown {
  const { paths } = txn as { paths?: string[] | null };
  return paths === undefined || paths === null ? txn : [...paths].sort();
}
