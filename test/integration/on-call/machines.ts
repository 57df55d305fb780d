/**
 * The three machines of docs/operate/machines.md, as namespaces behind a router. Each has its own
 * network, loopback, /etc/hosts and data disk. Only the folders differ from the page.
 */
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DEADLINE_MS } from "../../support/deadline.ts";
import { writeEnsembleScript } from "../../support/ensemble-script.ts";
import { eventually } from "../../support/eventually.ts";
import { runCommand } from "../../support/processes/run-command.ts";
import { watchCommand, watchServer } from "../../support/processes/exit-watch.ts";

export const SERVERS = "zk1:2181,zk2:2181,zk3:2181";

const PAGE = readFileSync("docs/operate/machines.md", "utf8");
export const ZOO_CFG = /```properties\n(.*?)```/su.exec(PAGE)![1]!;
const HOSTS = `127.0.0.1 localhost\n${[1, 2, 3].map((id) => `10.77.${id}.2 zk${id}\n`).join("")}`;

export class Machine {
  readonly id: number;
  readonly folder: string;
  /** For the server. */
  readonly env: Record<string, string> = {};
  readonly #children: ChildProcess[] = [];
  /** Whether its server may exit with an error. Concurrent tests cannot use `allowExit`. */
  mayFail = false;
  #server: ChildProcess | undefined;

  constructor(id: number, home: string) {
    this.id = id;
    this.folder = join(home, String(id));
    mkdirSync(join(this.folder, "data"), { recursive: true });
    writeEnsembleScript(this.folder);
  }

  get pid(): number {
    return this.#children[0]!.pid!;
  }

  async boot(): Promise<void> {
    const holder = spawn("unshare", ["--net", "--mount", "sh", "-c", "echo; exec cat"]);
    this.#children.push(holder);
    await once(holder.stdout, "data");
    this.write("hosts", HOSTS);
    this.write("zoo.cfg", ZOO_CFG.replace("/var/lib/zookeeper", join(this.folder, "data")));
    await this.must(`ip link set lo up; mount --bind hosts /etc/hosts
      mount -t tmpfs -o size=900m,mode=700 tmpfs data; echo ${this.id} > data/myid; touch data/initialize`);
  }

  write(name: string, text: string): void {
    writeFileSync(join(this.folder, name), text, { mode: 0o600 });
  }

  read(name: string): string {
    return readFileSync(join(this.folder, name), "utf8");
  }

  edit(name: string, from: string | RegExp, to: string): void {
    this.write(name, this.read(name).replace(from, to));
  }

  /** Runs a line of the shell in this machine's folder. */
  async run(line: string): Promise<{ code: number; text: string }> {
    const options = { allowFailure: true };
    const { exitCode, stdout, stderr } = await runCommand("nsenter", this.#words(line), options);
    return { code: exitCode, text: stdout + stderr };
  }

  async must(line: string): Promise<string> {
    const { code, text } = await this.run(line);
    if (code !== 0) throw new Error(`'${line}' on zk${this.id} ended with ${code}:\n${text}`);
    return text;
  }

  /** Starts one command, which writes to the file `log`. */
  background(line: string, log: string, env = {}): ChildProcess {
    const out = openSync(join(this.folder, log), "a");
    const options = { env: { ...process.env, ...env } };
    const child = spawn("nsenter", this.#words(`exec ${line}`), {
      ...options,
      stdio: ["ignore", out, out],
    });
    this.#children.push(child);
    return child;
  }

  start(): void {
    this.#server = this.background("ensemble server zoo.cfg", "server.log", this.env);
    if (this.mayFail) watchCommand(`zk${this.id}`, this.#server);
    else watchServer(`zk${this.id}`, this.#server, () => this.read("server.log"));
  }

  signal(signal: NodeJS.Signals): void {
    this.#server!.kill(signal);
  }

  async stop(signal: NodeJS.Signals = "SIGTERM"): Promise<void> {
    if (this.#server!.kill(signal)) await once(this.#server!, "exit");
  }

  async restart(): Promise<void> {
    await this.stop();
    this.start();
  }

  async dispose(): Promise<void> {
    await Promise.all(this.#children.map(async (one) => one.kill("SIGKILL") && once(one, "exit")));
  }

  #words(line: string): string[] {
    const script = `cd ${this.folder}; PATH=$PWD:$PATH; ${line}`;
    return ["--target", String(this.pid), "--net", "--mount", "sh", "-ec", script];
  }
}

/** Gives a machine the address 10.77.ID.2, behind the router. */
export async function connect(machine: Machine, router: Machine): Promise<void> {
  const { id, pid } = machine;
  await router.must(`echo 1 > /proc/sys/net/ipv4/ip_forward
    ip link add hub${id} type veth peer name eth0 netns ${pid}
    ip address add 10.77.${id}.1/24 dev hub${id}; ip link set hub${id} up`);
  await machine.must(`ip address add 10.77.${id}.2/24 dev eth0; ip link set eth0 up
    ip route add default via 10.77.${id}.1`);
}

export class Site {
  readonly #home = mkdtempSync(join(tmpdir(), "machines-"));
  readonly router = new Machine(0, this.#home);
  readonly zk1 = new Machine(1, this.#home);
  readonly zk2 = new Machine(2, this.#home);
  readonly zk3 = new Machine(3, this.#home);
  readonly all = [this.zk1, this.zk2, this.zk3];

  async boot(): Promise<void> {
    for (const machine of [this.router, ...this.all]) await machine.boot();
    for (const machine of this.all) await connect(machine, this.router);
  }

  /** Server 1 leads afterwards, unless it cannot. */
  async start(): Promise<void> {
    for (const machine of this.all) machine.start();
    await this.whenWell();
    await this.lead(1);
  }

  async leader(): Promise<Machine | undefined> {
    const { text } = await this.router.run(`ensemble status -s ${SERVERS} --json`);
    return this.all[Number(/"leader":\s*(\d)/u.exec(text)?.[1]) - 1];
  }

  async lead(id: number): Promise<void> {
    const leader = await this.leader();
    if (leader?.id !== id) await leader!.must(`ensemble transfer-leader --to ${id}`);
  }

  /** Replaces the router's filter between the machines. */
  async filter(...rules: string[]): Promise<void> {
    const chain = `chain forward { type filter hook forward priority 0; ${rules.map((rule) => `${rule};`).join(" ")} }`;
    await this.router.must(
      `nft flush ruleset; printf 'table ip faults {\\n%s\\n}\\n' '${chain}' | nft -f -`,
    );
  }

  /** Repeats a command on the router until its output has all patterns, and returns that. */
  until(command: string, ...patterns: RegExp[]): Promise<string> {
    return this.untilOn(this.router, command, patterns);
  }

  async untilOn(machine: Machine, command: string, patterns: readonly RegExp[]): Promise<string> {
    let text = "";
    const has = async (): Promise<boolean> => {
      ({ text } = await machine.run(`ensemble ${command} -s ${SERVERS}`));
      return patterns.every((pattern) => pattern.test(text));
    };
    await eventually(patterns.join(" and "), has, DEADLINE_MS, 2500).catch((cause: unknown) => {
      const logs = this.all.map((one) => one.read("server.log").slice(-4000)).join("\n");
      throw new Error(`${command} lacks ${patterns.join(" and ")}:\n${text}\n${logs}`, { cause });
    });
    return text;
  }

  whenWell(): Promise<string> {
    return this.until("status", /^WELL/u);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const machine of [this.router, ...this.all]) await machine.dispose();
    rmSync(this.#home, { recursive: true });
  }
}
