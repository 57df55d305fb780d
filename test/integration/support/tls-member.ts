/** Members inside the test's process, each at an address and with certificates of its own. */
import { appendFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { loadServerConfig } from "../../../src/config/index.ts";
import { startServer } from "../../../src/server/index.ts";
import type { RunningServer } from "../../../src/server/start-server.ts";
import { systemTimers } from "../../../src/system/timers.ts";
import { WarningLogger } from "../../storage/support/storage-world.ts";
import { TestAuthority, type Credentials } from "../../support/certificates.ts";
import { askAdminJson } from "../../support/clients/admin-client.ts";
import { askFourLetterWord, askServerMode } from "../../support/clients/four-letter-word.ts";
import { layOutEnsemble, type MemberLayout } from "../../support/ensemble/member-layout.ts";
import { eventually } from "../../support/eventually.ts";
import { MountedSecret } from "../../support/mounted-secret.ts";
import { watched } from "../../support/secrets/log-watch.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

export const authority = new TestAuthority();

export const POLL = { interval: 25 };

/** Long limits, so that no link ends because the machine is busy. */
const config = {
  tickTime: 2000,
  initLimit: 30,
  syncLimit: 30,
  preAllocSize: 64,
  skipACL: "yes",
  "4lw.commands.whitelist": "*",
  "admin.enableServer": true,
  "admin.serverPort": 0,
};

const issued: Credentials[] = [];

interface Connection {
  readonly port: string;
  readonly tls: boolean;
  readonly id: number | null;
}

export class TlsMember {
  readonly layout: MemberLayout;
  readonly host: string;
  readonly own: Credentials;
  readonly secret: MountedSecret;
  readonly #logger = new WarningLogger();
  #server: RunningServer | undefined;

  constructor(layout: MemberLayout) {
    this.layout = layout;
    this.host = `127.0.0.${layout.id}`;
    this.own = issued[layout.id] ??= this.issueBy(authority);
    this.secret = new MountedSecret({ own: this.own, trusted: [authority] });
  }

  static async layOut(count: number, observers: number[] = []): Promise<TlsMember[]> {
    const options = { baseFolder: temporaryFolder(), config, observers, hasOwnAddresses: true };
    const layouts = await layOutEnsemble(count, options);
    // Some tests play a voter themselves, so the others must not wait for it.
    for (const { dataFolder } of layouts) writeFileSync(join(dataFolder, "initialize"), "");
    return layouts.map((layout) => new TlsMember(layout));
  }

  get address(): string {
    return `127.0.0.1:${this.layout.ports.client}`;
  }

  /** All warnings so far, as text. */
  get warnings(): string {
    const { warnings } = this.#logger;
    return warnings
      .map(({ message, fields }) => `${message}: ${String(fields?.["reason"])}`)
      .join("\n");
  }

  issueBy(issuer: TestAuthority): Credentials {
    return issuer.issue({ subject: { CN: "member" }, addresses: [this.host] });
  }

  /** Removes a server's line from the file, before the start. */
  forget(id: number): void {
    const lines = readFileSync(this.layout.zooCfgPath, "utf8").split("\n");
    const kept = lines.filter((line) => !line.startsWith(`server.${id}=`));
    writeFileSync(this.layout.zooCfgPath, kept.join("\n"));
  }

  /** Adds lines to the file; a running server reloads it. */
  set(lines: string) {
    appendFileSync(this.layout.zooCfgPath, `${lines}\n`);
    return this.#server?.reload();
  }

  async start(lines = ""): Promise<void> {
    this.set(lines);
    const config = loadServerConfig(this.layout.zooCfgPath);
    const server = await startServer({
      config,
      logger: watched(this.#logger),
      clock: systemTimers,
    });
    this.#server = server;
    onTestFinished(() => server.stop());
  }

  startWithTls(lines = ""): Promise<void> {
    return this.start(`${this.secret.lines()}sslQuorum=true\n${lines}`);
  }

  mode() {
    return askServerMode("127.0.0.1", this.layout.ports.client);
  }

  ask(path: string, method = "GET"): Promise<Record<string, unknown>> {
    return askAdminJson(this.#server!.adminPort!, path, {
      method,
      headers: { authorization: "ip" },
    });
  }

  async connections(port?: "quorum"): Promise<Connection[]> {
    const all = (await this.ask("/commands/tls"))["connections"] as Connection[];
    return all.filter((one) => port === undefined || one.port === port);
  }

  async metric(name: string): Promise<number> {
    const text = await askFourLetterWord("127.0.0.1", this.layout.ports.client, "mntr");
    return Number(new RegExp(`${name}\\S*\\t(\\S+)`, "u").exec(text)?.[1]);
  }
}

/** Waits until all members serve; returns the leader. */
export async function whenServing(members: readonly TlsMember[]): Promise<TlsMember> {
  let leader: TlsMember | undefined;
  const allServe = async (): Promise<boolean> => {
    const modes = await Promise.all(members.map((member) => member.mode()));
    leader = members[modes.indexOf("leader")];
    return leader !== undefined && modes.every((mode) => typeof mode === "string");
  };
  await eventually("all members serve", allServe);
  return leader!;
}

/** Moves the leadership, which replaces all links. */
export async function handOver(members: readonly TlsMember[]): Promise<void> {
  const hasMoved = async (): Promise<boolean> => {
    const leader = await whenServing(members);
    return (await leader.ask("/commands/transfer_leadership", "POST"))["error"] === null;
  };
  await eventually("the leadership moves", hasMoved);
  await whenServing(members);
}
