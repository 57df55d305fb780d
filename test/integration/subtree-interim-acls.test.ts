/** No tool reports success while a copy has an interim ACL, whatever happens on the way. */
import { expect, test } from "vitest";
import { digestAcl } from "../../src/client/index.ts";
import { MirrorStatus } from "../../src/subtree/mirror/index.ts";
import { systemTimers } from "../../src/system/timers.ts";
import { Perms, openAcl, type Acl } from "../../src/wire/index.ts";
import { eventually } from "../support/eventually.ts";
import { Server, TOOLS, runMirror, type Intercept, type Job } from "./support/copy-tools.ts";

const [me, other] = [digestAcl("me", "secret"), digestAcl("other", "secret")];
const administered = [other, { ...me, perms: Perms.read | Perms.admin }];

/** `/app` and `/app/x`, which the writer must unlock for every change. */
async function start(settings: readonly string[] = []): Promise<Job> {
  const [source, target] = [await Server.start(), await Server.start(settings)];
  for (const path of ["/app", "/app/x"])
    await source.admin.create(path, "0", { acl: administered });
  return { source, target, root: "/app", user: "me" };
}

async function aclsOf({ target, root }: Job): Promise<(readonly Acl[])[]> {
  return (await target.nodes(root)).map(({ acl }) => acl);
}

/** Fails every write after the first change of an ACL at `path`. */
function killedAfterAclOf(path: string): Intercept {
  let isKilled = false;
  return (writes, send) => {
    if (isKilled) throw new Error("killed");
    isKilled = writes.some((write) => write.type === "setAcl" && write.path === path);
    return send();
  };
}

test("a mirror locks a copy again whose next value the replay has written", async () => {
  const job = await start();
  const status = new MirrorStatus("test", systemTimers, () => undefined);
  const unlocking = Promise.withResolvers<undefined>();
  const seen = new Set<string>();
  const intercept: Intercept = async ([write], send) => {
    if (write?.type !== "setAcl" || seen.has(write.path)) return send();
    seen.add(write.path);
    if (write.path === "/app") {
      // This is the last write before the replay begins.
      await job.source.admin.setData("/app/x", "1");
      await unlocking.promise;
      return send();
    }
    unlocking.resolve(undefined);
    await eventually("the replay has begun", () => status.progress().caughtUpMs !== null);
    const result = await send();
    await job.source.admin.setData("/app/x", "2");
    return result;
  };
  await runMirror({ ...job, intercept }, { status });
  expect(await aclsOf(job)).toEqual([administered, administered]);
  expect(String((await job.target.admin.getData("/app/x")).data)).toBe("2");
});

test.each([true, false])(
  "a mirror locks a copy that never stops changing (allowsInconsistent: %s)",
  async (allowsInconsistent) => {
    const job = await start();
    await runMirror(job);
    let value = 1;
    await job.source.admin.setData("/app/x", "1");
    const intercept: Intercept = async (writes, send) => {
      if (writes.some(({ path }) => path === "/app/x")) {
        await job.source.admin.setData("/app/x", String((value += 1)));
      }
      return send();
    };
    const run = runMirror({ ...job, intercept }, { allowsInconsistent });
    await (allowsInconsistent ? run : expect(run).rejects.toThrow("not a consistent snapshot"));
    expect(await aclsOf(job)).toEqual([administered, administered]);
  },
);

test("an import locks a znode that an interrupted restore was about to delete", async () => {
  const job = await start();
  await job.source.admin.create("/app/x/y", "0");
  await TOOLS.import(job);
  await job.source.admin.deleteSubtree("/app/x");
  const intercept = killedAfterAclOf("/app/x");
  await expect(TOOLS.restore({ ...job, intercept })).rejects.toThrow("killed");
  await TOOLS.import(job);
  expect(await aclsOf(job)).toEqual([administered, administered, openAcl]);
});

test.each(["import", "mirror"] as const)(
  "%s leaves a protected znode to the writer if an interim ACL has excluded all others",
  async (tool) => {
    const job = await start(["ensemble.acl.inherit=/app"]);
    const { admin } = job.source;
    await admin.setAcl("/app/x", [me]);
    await TOOLS[tool](job);
    await admin.setAcl("/app/x", [other]);
    await admin.setData("/app/x", "1");
    const intercept = killedAfterAclOf("/app/x");
    await expect(TOOLS[tool]({ ...job, intercept })).rejects.toThrow("killed");
    await admin.setAcl("/app/x", openAcl);
    await TOOLS[tool](job);
    expect(await aclsOf(job)).toEqual([administered, [me]]);
  },
);
