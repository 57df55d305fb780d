/** Servers whose names only they can resolve, each with an external port. */
import { appendFile, writeFile } from "node:fs/promises";
import { findFreePorts } from "../processes/ports.ts";
import { formatZooCfg, type ZooCfg } from "./member-layout.ts";
import { layOutReconfigurable, reconfigure } from "./reconfiguration.ts";
import type { TestEnsemble } from "./test-ensemble.ts";

const PRIVATE_NAMES = new URL("../network/private-names.ts", import.meta.url).href;
const FOUNDERS = [1, 2, 3];
/** It has a folder and ports, but the founders know nothing of it. */
export const JOINER = 4;

export class BehindNat {
  readonly servers: TestEnsemble;
  readonly #host: string;
  readonly #ports: readonly number[];

  private constructor(servers: TestEnsemble, host: string, ports: readonly number[]) {
    this.servers = servers;
    this.#host = host;
    this.#ports = ports;
  }

  /** @param host - the advertised host, which may have placeholders. */
  static async start(host: string, config: ZooCfg = {}): Promise<BehindNat> {
    const nodeFlags = ["--import", PRIVATE_NAMES];
    const servers = await layOutReconfigurable(JOINER, config, { nodeFlags });
    const site = new BehindNat(servers, host, await findFreePorts(JOINER));
    await servers.setUp(async () => {
      for (const id of FOUNDERS) await site.#start(id, FOUNDERS);
      await servers.whenServing(FOUNDERS);
    });
    return site;
  }

  externalPort(id: number): number {
    return this.#ports[id - 1]!;
  }

  address(id: number): string {
    return `${this.#host.replace("{name}", `zk${id}`)}:${this.externalPort(id)}`;
  }

  line(id: number): string {
    return this.servers.serverLine(id).replaceAll("127.0.0.1", `zk${id}.invalid`);
  }

  /** Adds `JOINER` to the membership. The founders have no address to advertise for it. */
  async join(): Promise<void> {
    await this.#start(JOINER, this.servers.ids);
    await reconfigure(this.servers, FOUNDERS, { add: [this.line(JOINER)] });
    await this.servers.whenServing(JOINER);
  }

  /** Makes the founders advertise `JOINER`, without a restart. */
  async advertiseJoiner(): Promise<void> {
    for (const id of FOUNDERS) {
      await appendFile(this.servers.member(id).zooCfgPath, `\n${this.#advertised(JOINER)}\n`);
      process.kill(this.servers.process(id).pid, "SIGHUP");
    }
  }

  async restart(ids: readonly number[]): Promise<void> {
    for (const id of ids) {
      await this.servers.stop(id);
      await this.servers.start("ensemble", id);
    }
  }

  #advertised(id: number): string {
    return `ensemble.advertisedAddress.${id}=${this.#host}:${this.externalPort(id)}`;
  }

  async #start(id: number, ids: readonly number[]): Promise<void> {
    const { dataFolder: dataDir, zooCfgPath } = this.servers.member(id);
    const own = { dataDir, "ensemble.externalPort": this.externalPort(id) };
    const lines = ids.map((one) => `${this.line(one)}\n${this.#advertised(one)}\n`);
    await writeFile(zooCfgPath, formatZooCfg({ ...this.servers.config, ...own }) + lines.join(""));
    await this.servers.startServer(id);
  }
}
