/**
 * The local operator as a library, with real members: its folder, its processes, and how it starts
 * and stops. up.test.ts and up-edits.test.ts cover what users see of it.
 */
import {
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { createServer, type AddressInfo } from "node:net";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { LocalEnsemble, defaultSpec } from "../../src/operator/index.ts";
import type { Ensemble, LocalEvent } from "../../src/operator/index.ts";
import { PortClaims } from "../../src/system/ports/port-claims.ts";
import { choosePorts } from "../../src/system/ports/choose-ports.ts";
import { systemTimers } from "../../src/system/timers.ts";
import { ENTRY_POINT } from "../support/entry-point.ts";
import { connect } from "../support/strict-client.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { allowExit, reportMemberExit } from "../support/processes/exit-watch.ts";

function ensembleOf(replicas: number, name = "demo"): Ensemble {
  return {
    apiVersion: "ensemble.dev/v1",
    kind: "Ensemble",
    metadata: { name, namespace: "default" },
    spec: { ...defaultSpec(), replicas, config: { tickTime: "1000" } },
    status: null,
  };
}

class Run {
  readonly local: LocalEnsemble;
  readonly events: LocalEvent[];
  /** Resolves when the run has ended, with its error or null. */
  readonly ended: Promise<unknown>;
  #listen: () => void = () => undefined;

  private constructor(local: LocalEnsemble, events: LocalEvent[]) {
    this.local = local;
    this.events = events;
    this.ended = local.run().then(
      () => null,
      (error: unknown) => error,
    );
    onTestFinished(async () => {
      local.stop();
      local.kill();
      await this.ended;
    });
  }

  static async open(
    folder: string,
    ensemble = ensembleOf(3),
    clientPortBase: number | null = 0,
  ): Promise<Run> {
    const events: LocalEvent[] = [];
    let run: Run | null = null;
    const local = await LocalEnsemble.open({
      ensemble,
      folder,
      clientPortBase,
      peerPortBase: 0,
      server: { command: [process.execPath, ENTRY_POINT, "member"], env: process.env },
      clock: systemTimers,
      onEvent: (event) => {
        events.push(event);
        if (event.kind === "memberFailed") reportMemberExit(event);
        if (run !== null) run.#listen();
      },
    });
    run = new Run(local, events);
    return run;
  }

  /** Waits for the first event of a kind. */
  async next<K extends LocalEvent["kind"]>(kind: K): Promise<Extract<LocalEvent, { kind: K }>> {
    for (;;) {
      const found = this.events.find((event) => event.kind === kind);
      if (found !== undefined) return found as Extract<LocalEvent, { kind: K }>;
      await new Promise<void>((resolve) => (this.#listen = resolve));
    }
  }

  async stop(): Promise<void> {
    this.local.stop();
    expect(await this.ended).toBeNull();
  }

  kinds(): string[] {
    return this.events.map((event) => ("id" in event ? `${event.kind} ${event.id}` : event.kind));
  }
}

/** Returns the first of three free ports in a row. */
async function findClientPorts(): Promise<number> {
  const claims = new PortClaims("127.0.0.1", "a test");
  const bases = { client: 0, peer: 0, admin: 0, metrics: 0 };
  const [first] = await choosePorts({ ids: [1, 2, 3], recorded: [], bases }, claims);
  claims.close();
  return first!.clientPort;
}

/** Listens on an address of this machine as soon as its present owner is gone. */
async function occupy(address: string): Promise<void> {
  const [host, port] = address.split(":");
  const server = createServer();
  onTestFinished(() => void server.close());
  await new Promise<void>((resolve) => {
    const listen = (): void => void server.listen({ host, port: Number(port) });
    server.once("listening", resolve);
    server.on("error", () => setTimeout(listen, 1));
    listen();
  });
}

/** Returns, for each start of a member, whether it was allowed to form the ensemble. */
function foundings(folder: string, id: number): boolean[] {
  const lines = readFileSync(join(folder, `member-${id}`, "server.log"), "utf8").split("\n");
  return lines.flatMap((line) => /"isFounding":(true|false)/u.exec(line)?.[1] ?? []).map(isTrue);
}

function isTrue(text: string): boolean {
  return text === "true";
}

describe("LocalEnsemble", () => {
  test("forms an ensemble, and stops the leader last", async () => {
    const folder = join(temporaryFolder(), "a", "b");
    const run = await Run.open(folder);
    const { members } = await run.next("serving");
    expect(members.map(({ id }) => id)).toEqual([1, 2, 3]);
    const leader = members.find(({ role }) => role === "leader")!.id;
    expect([1, 2, 3].map((id) => foundings(folder, id))).toEqual([[true], [true], [true]]);
    await run.stop();
    expect(run.kinds().slice(-2)).toEqual([`memberStopping ${leader}`, `memberStopped ${leader}`]);
    const names = ["ensemble.json", "lock.guard", "member-1", "member-2", "member-3"];
    expect(readdirSync(folder).sort()).toEqual([...names, "superuser.auth"]);
  });

  test("keeps its ports after a restart, and lets no member without data form the ensemble", async () => {
    const folder = join(temporaryFolder(), "e");
    const first = await Run.open(folder);
    await first.next("serving");
    const before = first.local.report().map(({ clientAddress }) => clientAddress);
    const client = await connect(before.join(","));
    await client.create("/kept", "x");
    await client.close();
    await first.stop();
    rmSync(join(folder, "member-1"), { recursive: true });
    const again = await Run.open(folder);
    await again.next("serving");
    expect(again.local.report().map(({ clientAddress }) => clientAddress)).toEqual(before);
    const late = await connect(before[0]!, { firstConnectTimeoutMs: 60_000 });
    expect((await late.getData("/kept")).data?.toString()).toBe("x");
    await late.close();
    expect(foundings(folder, 1)).toEqual([false]);
    await again.stop();
  });

  test("replaces an old folder's peer ports, and an admin port that another program takes", async () => {
    const folder = join(temporaryFolder(), "e");
    cpSync(join(import.meta.dirname, "../fixtures/ensemble-up"), folder, { recursive: true });
    // Members keep their client ports, and other programs may now use those recorded in the folder.
    // So this run asks for free ones.
    const run = await Run.open(folder, ensembleOf(3, "quickstart"), await findClientPorts());
    const { members } = await run.next("serving");
    const client = await connect(members[0]!.clientAddress);
    expect((await client.getData("/kept")).data?.toString()).toBe("by the first version");
    const { text } = await client.getConfig();
    // The old ports between members are among those that the system gives to outgoing connections.
    expect(text).not.toMatch(/:388\d\d/u);
    expect(text).toContain(`;${members[0]!.clientAddress}\n`);
    await client.close();
    const { id, pid, adminAddress } = members.find(({ role }) => role === "follower")!;
    allowExit("SIGKILL");
    process.kill(pid!, "SIGKILL");
    const now = () => run.local.report().find((member) => member.id === id)!;
    // The port is taken during the restart, by a program that never answers. That costs one start.
    run.events.length = 0;
    await run.next("memberStarted");
    allowExit("exit code 1");
    await occupy(adminAddress);
    await expect.poll(() => now().role).toBe("follower");
    expect(now().adminAddress).not.toBe(adminAddress);
    await run.stop();
  });

  test("fails with a member's last error when the member never starts", async () => {
    const folder = join(temporaryFolder(), "e");
    mkdirSync(join(folder, "member-1", "data"), { recursive: true });
    writeFileSync(join(folder, "member-1", "data", "version-2"), "in the way");
    allowExit("exit code 1", 3);
    const run = await Run.open(folder, ensembleOf(1));
    expect(String(await run.ended)).toMatch(
      /Member 1 exited 3 times: ensemble: .*version-2.* \(more in/u,
    );
    expect(run.local.report().map(({ pid }) => pid)).toEqual([null]);
    expect(existsSync(join(folder, "lock"))).toBe(false);
  });

  test.each(["console.log", "zoo.cfg"])(
    "keeps the quorum while one member's %s is unusable, and restarts that member afterwards",
    async (name) => {
      const folder = join(temporaryFolder(), "e");
      const run = await Run.open(folder);
      const { members } = await run.next("serving");
      const { id, pid } = members.find(({ role }) => role === "follower")!;
      const file = join(folder, `member-${id}`, name);
      rmSync(file);
      mkdirSync(file);
      allowExit("SIGKILL");
      // Starts fail while the file is a directory, and once more if zoo.cfg is then missing.
      allowExit("exit code null", 5);
      if (name === "zoo.cfg") allowExit("exit code 1");
      process.kill(pid!, "SIGKILL");
      const failure = {
        kind: "memberFailed",
        signal: null,
        lastWords: expect.stringContaining(file),
      };
      await expect.poll(() => run.events).toContainEqual(expect.objectContaining(failure));
      expect(run.local.report()).toHaveLength(3);
      rmSync(file, { recursive: true });
      await expect.poll(() => run.local.report()[id - 1]?.role).toBe("follower");
      const stopped = run.events.filter((one) => one.kind === "memberStopping" && one.id !== id);
      expect(stopped).toEqual([]);
      await run.stop();
    },
  );

  test("ends at once on kill(), even when a member is frozen", async () => {
    const run = await Run.open(join(temporaryFolder(), "e"), ensembleOf(1));
    const [member] = (await run.next("serving")).members;
    // A frozen member does not react to the request to stop.
    process.kill(member!.pid!, "SIGSTOP");
    run.local.stop();
    await run.next("memberStopping");
    run.local.kill();
    expect(await run.ended).toBeNull();
  });

  test("refuses a folder that is in use or belongs to another ensemble", async () => {
    const folder = join(temporaryFolder(), "e");
    const run = await Run.open(folder, ensembleOf(1));
    await expect(Run.open(folder)).rejects.toThrow("another 'ensemble up'");
    await run.next("serving");
    expect(() => run.local.setDesired(ensembleOf(1, "other"))).toThrow("the name is immutable");
    await run.stop();
    await expect(Run.open(folder, ensembleOf(1, "other"))).rejects.toThrow(
      "it has the data of ensemble 'default/demo', not of 'default/other'",
    );
    expect(existsSync(join(folder, "lock"))).toBe(false);
    expect(statSync(join(folder, "ensemble.json")).isFile()).toBe(true);
  });

  test("leaves no files behind when a port is in use", async () => {
    const base = temporaryFolder();
    const server = createServer();
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    onTestFinished(() => void server.close());
    const { port } = server.address() as AddressInfo;
    await expect(Run.open(join(base, "x", "y"), ensembleOf(1), port)).rejects.toThrow(
      `Port ${port} on 127.0.0.1 is in use`,
    );
    expect(readdirSync(base)).toEqual([]);
  });
});
