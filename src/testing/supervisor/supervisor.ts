/** Runs the servers of a test's ensemble, and carries out the test's calls. */
import { mkdirSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import type { ServerReport } from "../../admin/index.ts";
import { assertDefined, isMajority } from "../../base/index.ts";
import { PRIVATE_FOLDER_MODE } from "../../system/files/index.ts";
import { choosePorts, LOCAL_HOST, PortClaims, type MemberPorts } from "../../system/ports/index.ts";
import type { Plan, SupervisorCalls } from "../calls.ts";
import { removeFolder } from "../remove-folder.ts";
import type { Relay } from "./relay.ts";
import { writeServerFiles } from "./server-files.ts";
import { SupervisedServer } from "./supervised-server.ts";

const POLL_MS = 10;
const ANY_PORTS = { client: 0, peer: 0, admin: 0, metrics: 0 };

type Reports = ReadonlyMap<SupervisedServer, ServerReport | null>;

export class Supervisor implements SupervisorCalls {
  readonly #claims = new PortClaims(LOCAL_HOST, `a test's ensemble (process ${process.pid})`);
  readonly #routes = new Map<string, readonly Relay[]>();
  #servers: readonly SupervisedServer[] = [];
  #folder: string | null = null;
  #timeoutMs = 0;
  #isClosed = false;

  async start(plan: Plan): Promise<string[]> {
    const ports = await this.#claimPorts(Array.from({ length: plan.servers }, (_, at) => at + 1));
    this.#checkOpen();
    mkdirSync(plan.folder, { mode: PRIVATE_FOLDER_MODE });
    this.#folder = plan.folder;
    this.#timeoutMs = plan.timeoutMs;
    this.#servers = ports.map((own) => {
      return new SupervisedServer(own.id, own.clientPort, writeServerFiles(plan, own, ports));
    });
    for (const server of this.#servers) server.start();
    await this.leader();
    return this.#servers.map(addressOf);
  }

  async leader(): Promise<number> {
    return (await this.#awaitLeader()).leader.id;
  }

  kill(id: number): Promise<void> {
    return this.#server(id).kill();
  }

  async restart(id: number): Promise<void> {
    const server = this.#server(id);
    await server.kill();
    this.#checkOpen();
    server.start();
    await this.#await(`server ${id} did not serve`, (reports) => {
      if (!server.isRunning) throw new Error(`server ${id} was killed meanwhile`);
      return this.#hasMajority() ? findLeader(reports) : reports.get(server);
    });
  }

  async log(id: number): Promise<string> {
    return this.#server(id).log;
  }

  async expireSession(session: string): Promise<void> {
    const { leader } = await this.#awaitLeader();
    await leader.endSession(session);
    const { zxid } = await this.#awaitLeader();
    await this.#await("not all servers applied the session expiry", (reports) => {
      return [...reports.values()].every((report) => (report?.zxid ?? -1n) >= zxid) || null;
    });
  }

  async openRoute(): Promise<string> {
    const ports = await this.#claimPorts(this.#servers.map(({ id }) => id));
    const relays: Relay[] = [];
    for (const { id, clientPort, ...others } of ports) {
      this.#claims.release(Object.values(others));
      relays.push(await this.#server(id).addRelay(clientPort));
    }
    const route = relays.map(addressOf).join(",");
    this.#routes.set(route, relays);
    return route;
  }

  async setCut(route: string, isCut: boolean): Promise<void> {
    for (const relay of assertDefined(this.#routes.get(route), "a route")) relay.setCut(isCut);
  }

  /** Ends the servers and removes their directory. The ports end with this process. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all(this.#servers.map((server) => server.kill()));
    if (this.#folder !== null) removeFolder(this.#folder);
  }

  #claimPorts(ids: readonly number[]): Promise<MemberPorts[]> {
    return choosePorts({ ids, recorded: [], bases: ANY_PORTS }, this.#claims);
  }

  #awaitLeader(): Promise<Leadership> {
    return this.#await("not all servers joined the quorum", (reports) => {
      if (this.#hasMajority()) return findLeader(reports);
      const down = this.#servers.filter(({ isRunning }) => !isRunning).map(({ id }) => id);
      throw new Error(`too few servers are running for a quorum: restart ${down.join(" or ")}`);
    });
  }

  /** Asks the running servers until `find` finds something. Throws if one has ended by itself. */
  async #await<Found>(
    timeoutMessage: string,
    find: (reports: Reports) => Found | null | undefined,
  ): Promise<Found> {
    const deadlineMs = performance.now() + this.#timeoutMs;
    for (;;) {
      const answers = await Promise.all(this.#servers.map((server) => server.report()));
      const entries = this.#servers.map((server, at) => [server, answers[at] ?? null] as const);
      const reports = new Map(entries.filter(([server]) => server.isRunning));
      for (const { failure } of this.#servers) if (failure !== null) throw new Error(failure);
      const found = find(reports);
      if (found !== null && found !== undefined) return found;
      if (performance.now() > deadlineMs) {
        const states = [...reports].map(([{ id, lastLines }, report]) => {
          return `\nServer ${id}: ${report?.mode ?? `does not serve${lastLines}`}`;
        });
        throw new Error(
          `${timeoutMessage} within ${this.#timeoutMs} ms ('timeoutMs')${states.join("")}`,
        );
      }
      await sleep(POLL_MS);
    }
  }

  #hasMajority(): boolean {
    return isMajority(this.#servers.filter((one) => one.isRunning).length, this.#servers.length);
  }

  #server(id: number): SupervisedServer {
    return assertDefined(this.#servers[id - 1], "a server");
  }

  #checkOpen(): void {
    if (this.#isClosed) throw new Error("the ensemble is closed");
  }
}

interface Leadership {
  readonly leader: SupervisedServer;
  /** The last transaction that it has applied. */
  readonly zxid: bigint;
}

/** Returns null unless one server leads and all others follow. */
function findLeader(reports: Reports): Leadership | null {
  const [first, ...others] = [...reports].filter(([, report]) => report?.mode !== "follower");
  if (first === undefined || others.length > 0) return null;
  const [leader, report] = first;
  const leads = report?.mode === "leader" || report?.mode === "standalone";
  return leads ? { leader, zxid: report.zxid ?? 0n } : null;
}

function addressOf({ port }: { readonly port: number }): string {
  return `${LOCAL_HOST}:${port}`;
}
