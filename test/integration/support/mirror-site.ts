/** One side of a mirror as tests see it, and a mirror that runs in the test's own process. */
import { expect, onTestFinished } from "vitest";
import { connect, type ClientOptions, type EnsembleClient } from "../../../src/client/index.ts";
import { Mirror, MirrorStatus, PathFilter, isReserved } from "../../../src/subtree/mirror/index.ts";
import type { MirrorEvent, MirrorOptions } from "../../../src/subtree/mirror/index.ts";
import { systemTimers } from "../../../src/system/timers.ts";
import { Perms, joinPath } from "../../../src/wire/index.ts";
import { startLeader } from "./in-process-server.ts";

export const identity = { auth: [{ scheme: "digest", auth: "me:secret" }] };
export const creatorOnly = [{ perms: Perms.all, id: { scheme: "auth", id: "" } }];

/** Asserts that a value comes about. */
export function soon<T>(read: () => T) {
  return expect.poll(read, { interval: 25 });
}

export class Site {
  readonly servers: string;
  /** A client that has `identity`. */
  readonly client: EnsembleClient;

  private constructor(servers: string, client: EnsembleClient) {
    this.servers = servers;
    this.client = client;
  }

  static async at(servers: string): Promise<Site> {
    const client = await connect(servers, { ...identity, followMembers: false });
    onTestFinished(() => client.close());
    return new Site(servers, client);
  }

  /** Starts a server with these nodes. */
  static async start(nodes: Record<string, string> = {}): Promise<Site> {
    const port = await startLeader("extendedTypesEnabled=true\nadmin.enableServer=false");
    const site = await Site.at(`127.0.0.1:${port}`);
    await site.create(nodes);
    return site;
  }

  async create(nodes: Record<string, string>): Promise<void> {
    for (const [path, data] of Object.entries(nodes)) {
      await this.client.create(path, data, { parents: "persistent" });
    }
  }

  /** Returns the data of all nodes below `root` by their paths. */
  async nodes(root = "/app"): Promise<Record<string, string>> {
    const found: Record<string, string> = {};
    const visit = async (path: string): Promise<void> => {
      if (isReserved(path)) return;
      if (path !== root) found[path] = String((await this.client.getData(path)).data);
      const { children } = await this.client.getChildren(path);
      await Promise.all(children.map((name) => visit(joinPath(path, name))));
    };
    await this.client.sync();
    await visit(root);
    return found;
  }

  async acl(path: string) {
    return (await this.client.getAcl(path)).acl;
  }

  end(root = "/app", options: ClientOptions = {}): MirrorOptions["source"] {
    const all = { renewSession: false, followMembers: false, ...options };
    return { root, connect: () => connect(this.servers, all) };
  }
}

/** Starts a mirror of "/app". Unless a test asks for rescans, the events alone must suffice. */
export function startMirror(source: Site, target: Site, options: Partial<MirrorOptions> = {}) {
  const events: MirrorEvent[] = [];
  const status = new MirrorStatus("test", systemTimers, (event) => events.push(event));
  const stopping = new AbortController();
  const defaults: MirrorOptions = {
    source: source.end(),
    target: target.end(),
    filter: new PathFilter([], []),
    onConflict: "keep",
    acl: null,
    rescanMs: 3_600_000,
    isOnce: false,
    acceptsSource: false,
  };
  const ended = new Mirror({ ...defaults, ...options }, status).run(stopping.signal);
  const settled = Promise.allSettled([ended]);
  const stop = async (): Promise<void> => {
    stopping.abort();
    await settled;
  };
  onTestFinished(stop);
  return {
    events,
    status,
    ended,
    stop,
    problems: () =>
      status
        .progress()
        .problems.map(({ kind, path }) => `${kind} ${path}`)
        .sort(),
    reaches: (phase: string) => soon(() => status.report().phase).toBe(phase),
    /** Waits until the mirror claims to have all changes so far. */
    caughtUp: () => soon(() => status.progress().caughtUpMs ?? 0).toBeGreaterThan(Date.now()),
  };
}

export async function mirrorOnce(source: Site, target: Site, options: Partial<MirrorOptions> = {}) {
  const mirror = startMirror(source, target, { ...options, isOnce: true });
  await mirror.ended;
  return mirror;
}
