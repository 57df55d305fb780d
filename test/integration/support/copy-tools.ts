/** The tools that write a subtree, behind one signature, with a client that watches their writes. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { runCommand } from "../../../src/cli/shell/run-command.ts";
import { ShellSession } from "../../../src/cli/shell/shell-session.ts";
import { EnsembleClient, digestAcl, type ClientOptions } from "../../../src/client/index.ts";
import { compareSubtree, exportLive, importSubtree } from "../../../src/subtree/index.ts";
import { readSubtree, targetRootOf, type SubtreeNode } from "../../../src/subtree/index.ts";
import { Mirror, MirrorStatus, PathFilter } from "../../../src/subtree/mirror/index.ts";
import type { MirrorOptions } from "../../../src/subtree/mirror/index.ts";
import { systemTimers } from "../../../src/system/timers.ts";
import { commandDeps } from "../../cli/support/command-deps.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { startLeader } from "./in-process-server.ts";

const quiet = (): void => undefined;

/** A write as it is sent. */
export interface Write {
  readonly type: string;
  readonly path: string;
  readonly data?: unknown;
}

/** Runs in the place of each transaction or `setAcl`, which `send` makes. */
export type Intercept = <Result>(
  writes: readonly Write[],
  send: () => Promise<Result>,
) => Promise<Result>;

export class WatchedClient extends EnsembleClient {
  intercept: Intercept = (_, send) => send();

  override multi(...[ops, options]: Parameters<EnsembleClient["multi"]>) {
    const writes = ops.filter(({ type }) => type !== "check");
    return this.intercept(writes, () => super.multi(ops, options));
  }

  override setAcl(...call: Parameters<EnsembleClient["setAcl"]>) {
    return this.intercept([{ type: "setAcl", path: call[0] }], () => super.setAcl(...call));
  }
}

/** A server, and a superuser's session with it. Each user's password is "secret". */
export class Server {
  readonly address: string;
  readonly admin: WatchedClient;

  private constructor(address: string) {
    this.address = address;
    this.admin = this.connect("super");
    onTestFinished(() => this.admin.close());
  }

  static async start(settings: readonly string[] = [], tenants: readonly string[] = []) {
    const file = join(temporaryFolder(), "tenants");
    writeFileSync(file, tenants.join("\n"), { mode: 0o600 });
    const lines = [
      "admin.enableServer=false\nextendedTypesEnabled=true",
      `DigestAuthenticationProvider.superDigest=${digestAcl("super", "secret").id.id}`,
      tenants.length > 0 ? `ensemble.tenants.file=${file}` : "",
      ...settings,
    ];
    return new Server(`127.0.0.1:${await startLeader(lines.join("\n"))}`);
  }

  /** @param user null for an anonymous client. */
  connect(user: string | null, chroot = "", options: ClientOptions = {}): WatchedClient {
    const auth = user === null ? [] : [{ scheme: "digest", auth: `${user}:secret` }];
    const fixed = { renewSession: false, followMembers: false };
    return new WatchedClient(this.address + chroot, { auth, ...fixed, ...options });
  }

  async nodes(root: string): Promise<SubtreeNode[]> {
    return [...(await readSubtree(this.admin, root, { onProgress: quiet })).nodes];
  }

  /** Sets one of ZooKeeper's quotas, such as `countHardLimit=5`. */
  async setQuota(path: string, limit: string): Promise<void> {
    const folder = `/zookeeper/quota${path}`;
    const limits = `count=-1,bytes=-1=;${limit}`;
    await this.admin.create(`${folder}/zookeeper_limits`, limits, { parents: "persistent" });
    await this.admin.create(`${folder}/zookeeper_stats`, "count=0,bytes=0");
  }
}

/** A copy of `root` to the same path of another server. */
export interface Job {
  readonly source: Server;
  readonly target: Server;
  readonly root: string;
  /** Who writes. The superuser reads. */
  readonly user: string | null;
  /** Of the writer's connection. A mirror's endpoint has it in its path. */
  readonly chroot?: string;
  readonly intercept?: Intercept;
}

function writerOf({ target, user, intercept }: Job, chroot = ""): WatchedClient {
  const client = target.connect(user, chroot);
  if (intercept !== undefined) client.intercept = intercept;
  return client;
}

async function runImport(job: Job, deletesExtra: boolean): Promise<void> {
  const header = { root: job.root, source: "test", timeMs: 0 };
  const subtree = await exportLive({ client: job.source.admin, ...header, onProgress: quiet });
  await using client = writerOf(job, job.chroot);
  const options = { root: targetRootOf(subtree, client.chroot), deletesExtra };
  const call = { client, subtree, options, onProgress: quiet };
  await importSubtree(call, await compareSubtree(call));
}

/** Runs one command of the shell. `connect` gets the servers of `--to`, or else "". */
export async function runInShell(
  connect: (servers: string) => EnsembleClient,
  words: readonly string[],
): Promise<void> {
  const session = new ShellSession(async (servers) => connect(servers));
  await session.connect();
  const modes = { isScript: false, isSingle: true, isZkCli: false };
  const shell = { ...modes, session, deps: commandDeps(), flags: {}, version: "", user: undefined };
  await runCommand(shell, words).finally(() => session.close());
}

function runCopy(job: Job): Promise<void> {
  const { source, root, chroot = "" } = job;
  const connect = (to: string) => (to === "" ? source.connect("super") : writerOf(job, chroot));
  return runInShell(connect, ["cp", "-r", root, root.slice(chroot.length), "--to", "target:1"]);
}

export async function runMirror(
  job: Job,
  {
    status = new MirrorStatus("test", systemTimers, quiet),
    stop = new AbortController().signal,
    ...changes
  }: { status?: MirrorStatus; stop?: AbortSignal } & Partial<MirrorOptions> = {},
): Promise<void> {
  const { root } = job;
  const endOf = (open: () => EnsembleClient) => ({
    root,
    connect: async () => {
      const client = open();
      await client.whenConnected();
      return client;
    },
  });
  const options = {
    source: endOf(() => job.source.connect("super")),
    target: endOf(() => writerOf(job)),
    filter: new PathFilter([], []),
    ...{ onConflict: "keep", acl: null, rescanMs: 3_600_000, isOnce: true, acceptsSource: false },
  } as const;
  await new Mirror({ ...options, ...changes }, status).run(stop);
  const { problems } = status.progress();
  if (problems.length > 0) throw new Error(`Not copied: ${JSON.stringify(problems)}`);
}

/** Each rejects unless it has done its job. A restore is an import that also deletes. */
export const TOOLS = {
  import: (job: Job) => runImport(job, false),
  restore: (job: Job) => runImport(job, true),
  cp: runCopy,
  mirror: runMirror,
};
