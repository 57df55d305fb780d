/** The console on Kubernetes, with the commands of the archiver's pod run on a local archive. */
import { Exec, V1Status } from "@kubernetes/client-node";
import { expect, onTestFinished, test, vi } from "vitest";
import { FolderStore } from "../../src/backup/index.ts";
import { registerBackup, registerBlame, registerSubtree } from "../../src/cli/index.ts";
import { reachArchive } from "../../src/console/kubernetes/archiver-pod.ts";
import { OpCode } from "../../src/wire/index.ts";
import { ArchivedHistory } from "../backup/support/archived-history.ts";
import { runCommands } from "../cli/support/run-commands.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";

/** Deletes `/app` while `/app/b` changes. */
function deleteApp(history: ArchivedHistory<FolderStore>): void {
  history.commit({ type: OpCode.delete, path: "/app/a" });
  history.skewMs -= 59_000;
  history.commit({ type: OpCode.setData, path: "/app/b", data: Buffer.from("v2"), version: 1 }, 2n);
  history.skewMs -= 59_000;
  for (const path of ["/app/b", "/app"]) history.commit({ type: OpCode.delete, path });
}

/** Returns the console's view of an archive in which `remove` follows the creation of `/app`. */
async function openPod(remove = deleteApp) {
  const folder = temporaryFolder();
  const history = new ArchivedHistory(new FolderStore(folder));
  await history.addBase();
  for (const [at, path] of ["/app", "/app/a", "/app/b"].entries())
    history.create(path, Math.max(1, at));
  remove(history);
  await history.addSegment(1, history.payloads.length - 1);
  const pod = { lackedOption: "" };
  const exec = vi.spyOn(Exec.prototype, "exec").mockImplementation(async (...call) => {
    const [, , , command, stdout, stderr, , , onStatus] = call;
    const words = [command].flat().map((word) => (word === "/archive" ? folder : word));
    const unknown = words.find((word) => word.split("=")[0] === pod.lackedOption);
    const registers = [registerBackup, registerSubtree, registerBlame];
    const refusal = { lines: [], remarks: [], error: new Error(`unknown option '${unknown}'`) };
    const { lines, remarks, error, exitCode } =
      unknown === undefined
        ? await runCommands(registers, words.slice(1))
        : { ...refusal, exitCode: 2 };
    const status = error === undefined && exitCode === 0 ? "Success" : "Failure";
    onStatus?.(Object.assign(new V1Status(), { status }));
    stdout?.end(lines.join("\n"));
    stderr?.end(error instanceof Error ? `ensemble: ${error.message}` : remarks.join("\n"));
    return { on: vi.fn(), close: vi.fn() } as never;
  });
  onTestFinished(() => exec.mockRestore());
  const metadata = { name: "nightly" };
  const cluster = {
    list: async () => [{ metadata, status: { phase: "Running" } }],
    explain: (_: unknown, work: unknown) => work,
  };
  const store = { spec: { recipients: [], volume: { claimName: "backups" } } };
  const objects = { store, schedule: { metadata, status: { archive: "demo" } } };
  const clock = { wallMs: () => history.timeMs, monotonicMs: () => 0 };
  const reached = reachArchive({ cluster } as never, objects as never, async () => true, clock);
  const { read, findDeletions } = await reached;
  if ("unknown" in read || "unknown" in findDeletions) throw new Error("The pod is unavailable");
  const { signal } = new AbortController();
  const find = (path: string) => findDeletions({ path, withinMs: 3_600_000, limit: 8 }, signal);
  return { find, read, signal, pod };
}

test("a deletion is listed, also by a path within it, and read as it was deleted", async () => {
  const { find, read, signal } = await openPod();
  const zxids = { zxid: "0x100000004", lastZxid: "0x100000007" };
  const deletions = [{ path: "/app", nodeCount: 3, session: "0x1", ...zxids }];
  expect(await find("/")).toMatchObject({ deletions, unlisted: 0, gaps: [] });
  expect(await find("/app/b")).toMatchObject({ deletions });
  const { nodes } = await read("/app", { kind: "deletion", ...zxids }, signal);
  expect(Array.from(nodes, ({ data }) => String(data))).toEqual(["/app", "/app/a", "v2"]);
});

test("the undo of a deletion includes a parent that was deleted later", async () => {
  const { find, read, signal } = await openPod((history) => {
    for (const [at, path] of ["/app/a", "/app/b", "/app"].entries())
      history.commit({ type: OpCode.delete, path }, BigInt(at + 1));
  });
  const { path, undoPath, zxid, lastZxid } = (await find("/app/a")).deletions[0]!;
  expect([path, undoPath]).toEqual(["/app/a", "/app"]);
  const { nodes } = await read(undoPath, { kind: "deletion", zxid, lastZxid }, signal);
  expect(Array.from(nodes, ({ data }) => String(data))).toEqual(["/app", "/app/a"]);
});

test("the warnings of an export reach the console", async () => {
  const { read, signal } = await openPod((history) => {
    history.commit({ type: OpCode.delete, path: "/app/a" });
    history.create("/app/a", 3);
    history.commit({ type: OpCode.delete, path: "/app/a" });
  });
  const when = { kind: "deletion", zxid: "0x100000004", lastZxid: "0x100000006" } as const;
  const { warnings } = await read("/app", when, signal);
  expect(warnings).toEqual([expect.stringMatching(/^'\/app\/a' was recreated and deleted/u)]);
});

test("a pod of an older release is named as the cause", async () => {
  const { find, read, signal, pod } = await openPod();
  const cause = "The pod nightly runs an older release than the console, without";
  pod.lackedOption = "--undoable";
  await expect(find("/")).rejects.toThrow(`${cause} --undoable.`);
  pod.lackedOption = "--deletion";
  const when = { kind: "deletion", zxid: "0x100000004", lastZxid: "0x100000007" } as const;
  await expect(read("/app", when, signal)).rejects.toThrow(`${cause} --deletion.`);
});

test("no deletion is an empty list, and a failed search is an error", async () => {
  const { find } = await openPod();
  expect(await find("/other")).toEqual({ deletions: [], unlisted: 0, gaps: [] });
  await expect(find("no path")).rejects.toThrow("Expected a znode path");
});
