/** The parts of a restore in the console that need no server. */
import { expect, test } from "vitest";
import { chooseArchive } from "../../src/console/backups/choose-archive.ts";
import { describePlan } from "../../src/console/backups/describe-plan.ts";
import { JobQueue } from "../../src/console/backups/job-queue.ts";
import { openAcl, type Stat } from "../../src/wire/index.ts";
import { planOf, type PresentNode } from "../subtree/plan-of.ts";

function node(place: string, data = "", version = 0): PresentNode {
  const kind = { kind: "persistent", ttlMs: null, isEphemeral: false } as const;
  return {
    ...kind,
    subpath: place,
    data: Buffer.from(data),
    acl: openAcl,
    counter: 0,
    version,
    aversion: 0,
  };
}

async function describe(wanted: PresentNode[], present: PresentNode[], deletesExtra = false) {
  const plan = await planOf(wanted, present, { root: "/app", deletesExtra, raiseMax: 0 });
  const read = (path: string) => {
    const { data, acl } = present.find(({ subpath }) => `/app${subpath}` === path)!;
    return Promise.resolve({ data, acl: [...acl], stat: {} as Stat });
  };
  return describePlan(plan, { getData: read, getAcl: read });
}

test("a fingerprint changes with what the user has seen, and with nothing else", async () => {
  const of = async (present: PresentNode[], wanted = "old", deletesExtra = false) => {
    return (await describe([node("", wanted)], present, deletesExtra)).fingerprint;
  };
  const seen = await of([node("", "new")]);
  expect(await of([node("", "new", 7), node("/other")])).toBe(seen);
  expect(await of([node("", "NEW")])).not.toBe(seen);
  expect(await of([node("", "new")], "OLD")).not.toBe(seen);
  expect(await of([node("", "new"), node("/other")], "old", true)).not.toBe(seen);
});

test("many new nodes do not push a deletion out of the list", async () => {
  const many = Array.from({ length: 1000 }, (_, index) => node(`/n${index}`));
  const { changes, unlisted } = await describe(
    [node(""), ...many],
    [node(""), node("/z", "1")],
    true,
  );
  expect(changes[0]).toEqual({
    type: "delete",
    path: "/app/z",
    before: { text: "1", bytes: 1 },
    after: null,
  });
  expect([changes.length, unlisted]).toEqual([201, 800]);
});

test.each([
  ["a", undefined, "a", false, 0],
  ["a", "a~2", "a~2", false, 0],
  ["a", "b", "b", true, 1],
  [null, undefined, "zookeeper", false, 1],
  [null, "b", "b", false, 1],
])("the identity %s and the name %s choose '%s'", (identity, named, ...expected) => {
  const { name, isForeign, warnings } = chooseArchive(identity, named, "zookeeper");
  expect([name, isForeign, warnings.length]).toEqual(expected);
});

test("jobs run one at a time, also after a failure, and not for a user who has left", async () => {
  const queue = new JobQueue();
  const [stays, leaves] = [new AbortController(), new AbortController()];
  const first = Promise.withResolvers<never>();
  const begun: string[] = [];
  const start = (name: string, { signal }: AbortController, result: Promise<unknown>) => {
    return queue.run(signal, () => {
      begun.push(name);
      return result;
    });
  };
  const jobs = [
    start("first", stays, first.promise),
    start("second", leaves, Promise.resolve(2)),
    start("third", stays, Promise.resolve(3)),
  ];
  const steps = await Promise.all(jobs.map((job) => job.next()));
  expect(steps[2]?.value).toEqual({ progress: { doing: "Waiting for another job", count: null } });
  expect(begun).toEqual(["first"]);
  leaves.abort();
  first.reject(new Error("damaged"));
  const ends = jobs.map(async (job) => {
    let last;
    for await (last of job);
    return last;
  });
  expect(await Promise.allSettled(ends)).toMatchObject([
    { reason: { message: "damaged" } },
    { reason: { name: "AbortError" } },
    { value: { done: 3 } },
  ]);
  expect(begun).toEqual(["first", "third"]);
});
