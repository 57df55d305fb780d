/**
 * Hosts on which the manual's commands run unchanged. Each has private system directories, the
 * release in /opt/ensemble, and stand-ins for `sudo` and `systemctl`. Services run as their unit's
 * user, who has no access to root's files.
 */
import { chmodSync, existsSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import { expect, onTestFinished } from "vitest";
import { DEADLINE_MS } from "../../support/deadline.ts";
import { ENTRY_POINT } from "../../support/entry-point.ts";
import { eventually } from "../../support/eventually.ts";
import { PageBlocks } from "../../support/page-blocks.ts";
import { logWatch } from "../../support/secrets/log-watch.ts";
import { Machine, ZOO_CFG, connect } from "../on-call/machines.ts";

export const CONFIG = "/etc/zookeeper/zoo.cfg";
export const DATA = "/var/lib/zookeeper";

const UNITS = ["ensemble-archiver", "ensemble"];

/** Returns a named block of a page. */
export function printed(page: string, name: string): string {
  return new PageBlocks(`docs/${page}.md`).get(name).commands;
}

export class Host extends Machine {
  /** Boots with the release unpacked, and nothing else. */
  async unpack(compileCache: string): Promise<void> {
    await this.boot();
    const build = dirname(dirname(ENTRY_POINT));
    const folders = [build, resolve("node_modules"), resolve("manifests")];
    const program = join("/opt/ensemble", basename(build), "main", basename(ENTRY_POINT));
    this.write(
      "launcher",
      `#!/bin/sh\nNODE_COMPILE_CACHE=/opt/ensemble/cache exec /opt/ensemble/node ${program} "$@"\n`,
    );
    await this.must(`rm ensemble; mkdir layers; mount -t tmpfs tmpfs layers
      for top in /etc /opt /usr/local; do
        mkdir -p layers$top/upper layers$top/work
        mount -t overlay -o lowerdir=$top,upperdir=layers$top/upper,workdir=layers$top/work overlay $top
      done
      for top in /srv /var/lib; do mount -t tmpfs -o mode=755 tmpfs $top; done
      mkdir -p /var/lib/units /etc/systemd/system /opt/ensemble/cache
      for from in ${folders.join(" ")}; do
        mkdir -p /opt/ensemble/\${from##*/}; mount --bind -o ro $from /opt/ensemble/\${from##*/}
      done
      mount --bind ${compileCache} /opt/ensemble/cache
      touch /opt/ensemble/node; mount --bind -o ro ${process.execPath} /opt/ensemble/node
      cp ${resolve("package.json")} /opt/ensemble
      install launcher /usr/local/bin/ensemble; ln -s /usr/local/bin/ensemble .
      for tool in sudo systemctl; do install ${import.meta.dirname}/$tool.sh $tool; done`);
  }

  /** Runs a block of a page. */
  follow(page: string, name: string): Promise<string> {
    return this.must(printed(page, name));
  }

  /** Runs a block that assigns an id, with this id in place of the example's. */
  followAs(id: number, page: string, name: string): Promise<string> {
    return this.must(printed(page, name).replace(/^echo \d+ /mu, `echo ${id} `));
  }

  async install(): Promise<void> {
    await this.follow("operate/machines", "install");
    await this.follow("operate/machines", "user");
  }

  async append(file: string, text: string): Promise<void> {
    this.write("appended", text);
    await this.must(`cat appended >> ${file}`);
  }

  /** Copies directories from another host, with their owners. */
  async copyFrom(other: Host, ...folders: string[]): Promise<void> {
    await other.must(`tar -cPf copy.tar ${folders.join(" ")}`);
    await this.must(`tar -xPf ${other.folder}/copy.tar`);
  }

  /** Loses power, and comes back with an empty data disk. */
  async loseDisk(): Promise<void> {
    await this.must(`systemctl kill --signal=KILL ensemble; find ${DATA} -mindepth 1 -delete`);
  }

  /** Repeats a command until its output matches, and returns that. */
  async until(line: string, pattern: RegExp): Promise<string> {
    let text = "";
    const matches = async () => pattern.test(({ text } = await this.run(line)).text);
    await eventually(String(pattern), matches, DEADLINE_MS, 1000).catch((cause: unknown) => {
      const log = existsSync(join(this.folder, "ensemble.log")) ? this.read("ensemble.log") : "";
      throw new Error(`${line} on host ${this.id}:\n${text}\n${log.slice(-4000)}`, { cause });
    });
    return text;
  }

  /** Waits until its server serves, and returns its role. */
  async role(): Promise<string> {
    const ask = "bash -c 'exec 3<>/dev/tcp/127.0.0.1/2181; printf srvr >&3; cat <&3'";
    return /^Mode: (\w+)/mu.exec(await this.until(ask, /^Mode: /mu))![1]!;
  }

  whenWell(voters: number): Promise<string> {
    return this.until("ensemble status", new RegExp(`^WELL.* ${voters} of ${voters} voters`, "u"));
  }

  /** Checks that its server has the znode that {@link Fleet.deploy} wrote. */
  async expectData(): Promise<void> {
    await this.role();
    expect(await this.must("ensemble shell get /app")).toBe("kept\n");
  }

  override async dispose(): Promise<void> {
    for (const unit of UNITS) {
      await this.run(`./systemctl kill --signal=KILL ${unit}`);
      logWatch?.addFile(join(this.folder, `${unit}.log`));
    }
    await super.dispose();
  }
}

/** The hosts of one test. They disappear when it ends. */
export class Fleet {
  readonly #home = mkdtempSync(join(tmpdir(), "hosts-"));
  readonly #cache = join(this.#home, "cache");
  readonly #router = new Machine(0, this.#home);
  readonly #hosts: Host[] = [];
  readonly #names = new Map<string, number>();

  static async open(): Promise<Fleet> {
    const fleet = new Fleet();
    onTestFinished(async () => {
      for (const machine of [...fleet.#hosts, fleet.#router]) await machine.dispose();
      rmSync(fleet.#home, { recursive: true });
    });
    mkdirSync(fleet.#cache);
    chmodSync(fleet.#cache, 0o1777);
    await fleet.#router.boot();
    return fleet;
  }

  /** Boots a host with a new address, to which `name` resolves from now on. */
  async add(name: string): Promise<Host> {
    const host = new Host(this.#hosts.length + 1, this.#home);
    this.#hosts.push(host);
    await host.unpack(this.#cache);
    await connect(host, this.#router);
    await this.name(host, name);
    await host.install();
    return host;
  }

  async name(host: Host, name: string): Promise<void> {
    this.#names.set(name, host.id);
    const lines = [...this.#names].map(([one, id]) => `10.77.${id}.2 ${one}\n`);
    for (const one of this.#hosts) {
      one.write("names", `127.0.0.1 localhost\n${lines.join("")}`);
      await one.must("cat names > /etc/hosts");
    }
  }

  /** Follows docs/operate/machines.md, and writes the znode `/app`. */
  async deploy(config = ZOO_CFG): Promise<[Host, Host, Host]> {
    const hosts: [Host, Host, Host] = [
      await this.add("zk1"),
      await this.add("zk2"),
      await this.add("zk3"),
    ];
    for (const host of hosts) {
      await host.append(CONFIG, config);
      await host.followAs(host.id, "operate/machines", "myid");
    }
    for (const host of hosts) await host.follow("operate/machines", "bootstrap");
    await hosts[0].whenWell(3);
    await hosts[0].must("ensemble shell create /app kept");
    return hosts;
  }
}

/** Returns the hosts in their order, but the leader last. */
export async function leaderLast(hosts: readonly Host[]): Promise<Host[]> {
  const [others, leaders]: [Host[], Host[]] = [[], []];
  for (const host of hosts) ((await host.role()) === "leader" ? leaders : others).push(host);
  return [...others, ...leaders];
}

/** Follows "Rolling restart" in docs/operate/members.md. */
export async function restartInTurn(hosts: readonly Host[]): Promise<void> {
  for (const host of await leaderLast(hosts)) {
    await host.follow("operate/members", "restart");
    await host.role();
  }
}
