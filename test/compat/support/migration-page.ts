/**
 * Runs the commands of docs/operate/migration.md as they stand there, with the shipped script. Only
 * `site.sh`, which readers adapt to their machines, is replaced. A {@link TestEnsemble} starts and
 * stops the servers. The script reaches it over a connection with one line each way.
 */
import { copyFileSync, writeFileSync } from "node:fs";
import { createServer, type AddressInfo, type Server, type Socket } from "node:net";
import path from "node:path";
import { createInterface } from "node:readline";
import { runCommand } from "../../support/processes/run-command.ts";
import type { Program } from "../../support/ensemble/programs.ts";
import type { TestEnsemble } from "../../support/ensemble/test-ensemble.ts";
import { superUser } from "../../support/checks/tree-dump.ts";
import { writeEnsembleScript } from "../../support/ensemble-script.ts";
import { PageBlocks } from "../../support/page-blocks.ts";

/** The server kinds, by the names of the programs on the page. */
const kinds: Readonly<Record<string, Program>> = { zookeeper: "apache", ensemble: "ensemble" };

export class MigrationPage {
  /** Ids of the servers that the commands work on. */
  servers: readonly number[];
  readonly #group: TestEnsemble;
  readonly #blocks = new PageBlocks("docs/operate/migration.md");
  readonly #control: Server;
  readonly #names: string;

  private constructor(group: TestEnsemble, servers: readonly number[], control: Server) {
    this.#group = group;
    this.servers = servers;
    this.#control = control;
    this.#names = path.join(group.folder, "bin");
  }

  /** Reads the page. Its commands begin with `servers`, by default all servers of `group`. */
  static async open(
    group: TestEnsemble,
    servers: readonly number[] = group.ids,
  ): Promise<MigrationPage> {
    const control = createServer((socket) => {
      createInterface(socket).once("line", (line) => void obey(group, line, socket));
    });
    await new Promise<void>((resolve) => control.listen(0, "127.0.0.1", resolve));
    const page = new MigrationPage(group, servers, control);
    writeEnsembleScript(page.#names);
    copyFileSync("manifests/machines/migrate.sh", path.join(group.folder, "migrate.sh"));
    return page;
  }

  /**
   * Runs blocks of the page in one shell. Returns their output.
   * @throws Error with the output when a command fails.
   */
  async run(...names: readonly string[]): Promise<string> {
    const commands = names.map((name) => this.#blocks.get(name).commands);
    writeFileSync(path.join(this.#group.folder, "site.sh"), this.#yours());
    const { stdout } = await runCommand("bash", ["-ec", commands.join("\n")], {
      cwd: this.#group.folder,
      env: { PATH: `${this.#names}:${process.env["PATH"] ?? ""}` },
    });
    return stdout;
  }

  close(): void {
    this.#control.close();
  }

  /** Returns the file that readers write themselves, for servers on this machine. */
  #yours(): string {
    const { port } = this.#control.address() as AddressInfo;
    const { folder, members } = this.#group;
    const clients = members.map(({ id, ports }) => `${id}) echo 127.0.0.1:${ports.client};;`);
    const lines = members.map(({ id, ports: { client, quorum, election } }) => {
      const line = `127.0.0.1:${quorum}:${election}:participant;127.0.0.1:${client}`;
      return `${id}) echo "${line}";;`;
    });
    return `
servers="${this.servers.join(" ")}"
super="${superUser.auth}"
client_of() { case $1 in ${clients.join(" ")} esac; }
line_of() { case $1 in ${lines.join(" ")} esac; }
config_of() { echo "${folder}/server-$1/zoo.cfg"; }
data_of() { echo "${folder}/server-$1/data"; }
logs_of() { data_of "$1"; }
members_of() { echo "${folder}/server-$1/members"; }
on() { bash -c "$2"; }
control() {
  exec 3<>/dev/tcp/127.0.0.1/${port}
  echo "$*" >&3
  [ "$(cat <&3)" = done ]
}
start() { control start "$1" "$2"; }
stop() { control stop "$1" "$2"; }
`;
  }
}

/** Carries out "start ID PROGRAM" or "stop ID PROGRAM". */
async function obey(group: TestEnsemble, line: string, socket: Socket): Promise<void> {
  const [verb, id = "", program = ""] = line.split(" ");
  const kind = kinds[program];
  try {
    if (kind === undefined) throw new Error(`No program "${program}"`);
    if (verb === "start") await group.startServer(Number(id), { program: kind });
    else await group.stop([Number(id)]);
    socket.end("done\n");
  } catch (error) {
    socket.end(`${String(error)}\n`);
  }
}
