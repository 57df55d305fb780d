/**
 * Servers of one ensemble. Each one runs Ensemble or ZooKeeper, and can change to the other program
 * with the same folder and `zoo.cfg`. A group is laid out once. Then its servers are started,
 * stopped and killed one by one. Members are named by their id (1, 2, …).
 */
import { existsSync } from "node:fs";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { freezeProcess } from "../freeze-process.ts";
import { startApacheServer } from "../installs/apache-zookeeper.ts";
import type { ApacheLine } from "../installs/apache-zookeeper.ts";
import { startEnsembleServer } from "./ensemble-server.ts";
import { askServerMode } from "../clients/four-letter-word.ts";
import { connectStringOf, layOutEnsemble } from "./member-layout.ts";
import type { MemberLayout, ZooCfg } from "./member-layout.ts";
import { waitUntilServing } from "../processes/server-process.ts";
import type { ServerProcess } from "../processes/server-process.ts";

/** The program that a member runs; "apache" is a release of the 3.9 line. */
export type ServerKind = "apache" | `apache-${Exclude<ApacheLine, "3.9">}` | "ensemble";

const serverKinds: readonly ServerKind[] = ["apache", "apache-3.8", "ensemble"];

/**
 * Small heap and quick start, because several servers share a test machine with everything else.
 */
const JVM_FLAGS = ["-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"];
const POLL_MS = 50;
/**
 * Includes elections. On a busy machine, ZooKeeper servers wait longer after each failed election.
 */
const SERVING_TIMEOUT_MS = 90_000;
const COMPLAINT = /"level":"error"| (?:ERROR|FATAL) |digest.* (?:not|mismatch)/iu;
/** A warning of a ZooKeeper server about the digest in its own snapshot. */
const SNAPSHOT_DIGEST = /Message:Digests are not matching\. Value is Zxid\./u;
/**
 * Lines that a ZooKeeper server logs although nothing is wrong. A client that asked for `srvr` has
 * closed already, a learner was killed, or the server is stopped while it looks for a leader. The
 * next line may give the cause.
 * The digest in a ZooKeeper snapshot may belong to the transaction before the last one there. The
 * server warns of that when it starts. If trees differ, it also logs "First digest mismatch on
 * txn".
 */
const NOISE = [
  /Error (?:closing a command socket|sending data synchronously)/u,
  // Any thread may be the first to meet a closed connection, or the end of its server's role.
  /\njava\.net\.(?:Socket|Connect)Exception/u,
  /\njava\.\S+\.(?:ClosedChannel|CancelledKey|Interrupted|RejectedExecution)Exception/u,
  // Elsewhere, this exception may mean that a record is too short.
  /(?:in LearnerHandler(?:: )?|reading or writing challenge)\njava\.io\.EOFException/u,
  SNAPSHOT_DIGEST,
];

/** Further options of a group. */
export interface GroupOptions {
  /** Flags for settings that servers do not read from their files. */
  readonly jvmFlags?: readonly string[];
  /** Ids of the observers. @default none */
  readonly observers?: readonly number[];
  /** Whether server N listens for other servers at 127.0.0.N. @default false */
  readonly hasOwnAddresses?: boolean;
}

/** A group of servers and their folders, all below one temporary folder. */
export class ServerGroup {
  readonly folder: string;
  readonly members: readonly MemberLayout[];
  readonly #jvmFlags: readonly string[];
  readonly #processes = new Map<number, ServerProcess>();
  readonly #kinds = new Map<number, ServerKind>();

  private constructor(
    folder: string,
    members: readonly MemberLayout[],
    jvmFlags: readonly string[],
  ) {
    this.folder = folder;
    this.members = members;
    this.#jvmFlags = [...JVM_FLAGS, ...jvmFlags];
  }

  /** Creates the folders of `count` servers; starts no server. */
  static async layOut(
    count: number,
    config: ZooCfg = {},
    { jvmFlags = [], ...layout }: GroupOptions = {},
  ): Promise<ServerGroup> {
    const folder = await mkdtemp(path.join(tmpdir(), "ensemble-compat-"));
    const defaults = {
      tickTime: 500,
      // A stall of the machine or its disk must not cause an election.
      syncLimit: 20,
      "4lw.commands.whitelist": "*",
      preAllocSize: 1024,
    };
    const members = await layOutEnsemble(count, {
      baseFolder: folder,
      config: { ...defaults, ...config },
      ...layout,
    });
    return new ServerGroup(folder, members, jvmFlags);
  }

  get connectString(): string {
    return connectStringOf(this.members);
  }

  get ids(): number[] {
    return this.members.map((member) => member.id);
  }

  member(id: number): MemberLayout {
    const member = this.members[id - 1];
    if (member === undefined) throw new RangeError(`No member ${id}`);
    return member;
  }

  /** Returns the connection string of one member alone. */
  addressOf(id: number): string {
    return connectStringOf([this.member(id)]);
  }

  process(id: number): ServerProcess {
    const running = this.#processes.get(id);
    if (running === undefined) throw new Error(`Member ${id} has not been started`);
    return running;
  }

  isRunning(id: number): boolean {
    return this.#processes.get(id)?.hasExited() === false;
  }

  /** Returns the program that member `id` runs, or ran last. */
  kindOf(id: number): ServerKind | undefined {
    return this.#kinds.get(id);
  }

  /** Starts members as `kind` and waits until all of them serve. */
  async start(kind: ServerKind, ids: readonly number[] = this.ids): Promise<void> {
    for (const id of ids) await this.launch(kind, id);
    await this.untilServing(ids);
  }

  /** Starts one member and returns at once. */
  async launch(kind: ServerKind, id: number): Promise<void> {
    const { folder, zooCfgPath } = this.member(id);
    const jvmFlags = this.#jvmFlags;
    const options = { name: `${kind}-${id}`, folder, zooCfgPath, jvmFlags, wait: false };
    const started =
      kind === "ensemble"
        ? await startEnsembleServer(options)
        : await startApacheServer({
            ...options,
            line: lineOf(kind),
          });
    this.#processes.set(id, started);
    this.#kinds.set(id, kind);
  }

  /**
   * Waits until members serve.
   * @throws Error with the end of the log when one ends or does not serve in time.
   */
  async untilServing(
    ids: readonly number[] = this.ids,
    timeoutMs = SERVING_TIMEOUT_MS,
  ): Promise<void> {
    await waitUntilServing(
      ids.map((id) => this.process(id)),
      timeoutMs,
    );
  }

  /** Returns the id of the member that leads (or stands alone), as soon as one does. */
  async leader(timeoutMs = SERVING_TIMEOUT_MS): Promise<number> {
    const deadlineMs = performance.now() + timeoutMs;
    while (performance.now() < deadlineMs) {
      for (const id of this.ids) {
        if (this.#processes.get(id)?.hasExited() !== false) continue;
        const mode = await askServerMode("127.0.0.1", this.member(id).ports.client);
        if (mode === "leader" || mode === "standalone") return id;
      }
      await sleep(POLL_MS);
    }
    throw new Error(`No member leads after ${timeoutMs} ms`);
  }

  async stop(ids: readonly number[] = this.ids): Promise<void> {
    await Promise.all(this.#started(ids).map((server) => server.stop()));
  }

  /** Sends SIGKILL to members, all at the same time. */
  async kill(ids: readonly number[] = this.ids): Promise<void> {
    await Promise.all(this.#started(ids).map((server) => server.kill()));
  }

  /** Freezes members with SIGSTOP: they keep their connections and do nothing until `kill`. */
  async pause(ids: readonly number[]): Promise<void> {
    await Promise.all(ids.map((id) => freezeProcess(this.process(id).pid)));
  }

  /**
   * Returns the errors and wrong digests that members have logged while they ran one of `kinds`,
   * over all members and runs. ZooKeeper servers log more of them when they lose a leader, or
   * receive a snapshot, while clients write.
   */
  async complaints(kinds: readonly ServerKind[] = serverKinds): Promise<string[]> {
    const complaints: string[] = [];
    for (const id of this.ids) {
      for (const kind of kinds) {
        const lines = (await this.log(kind, id)).split("\n");
        for (const [at, line] of lines.entries()) {
          if (!COMPLAINT.test(line) || isNoise(lines, at)) continue;
          const next = lines[at + 1] ?? "";
          // An exception is on the next line, which is then not a log record.
          const isThrown = next !== "" && !/^(?:\d{4}-|\{)/u.test(next);
          complaints.push(isThrown ? `${line}\n${next}` : line);
        }
      }
    }
    return complaints;
  }

  /** Returns the log of member `id` as `kind`, over all its runs; empty when it never ran. */
  async log(kind: ServerKind, id: number): Promise<string> {
    const file = path.join(this.member(id).folder, `${kind}-${id}.log`);
    return existsSync(file) ? readFile(file, "utf8") : "";
  }

  /** Kills running servers and removes the folders, unless ENSEMBLE_KEEP_FOLDERS is set. */
  async remove(): Promise<void> {
    await this.kill();
    if (process.env["ENSEMBLE_KEEP_FOLDERS"] === undefined) {
      await rm(this.folder, { recursive: true, force: true });
    } else {
      console.log(`Folders of the servers: ${this.folder}`);
    }
  }

  #started(ids: readonly number[]): ServerProcess[] {
    return ids.flatMap((id) => this.#processes.get(id) ?? []);
  }
}

function lineOf(kind: Exclude<ServerKind, "ensemble">): ApacheLine {
  switch (kind) {
    case "apache":
      return "3.9";
    case "apache-3.8":
      return "3.8";
    case "apache-3.6":
      return "3.6";
    case "apache-3.5":
      return "3.5";
    case "apache-3.4":
      return "3.4";
  }
}

/** Whether the line at `at` matches {@link NOISE}. */
export function isNoise(lines: readonly string[], at: number): boolean {
  const both = lines.slice(at, at + 2).join("\n");
  return NOISE.some((known) => known.test(both));
}
