/**
 * MIT's KDC on loopback, with all its files in one folder. It serves the realms A.TEST and B.TEST,
 * and A.TEST trusts B.TEST. No program reads the machine's Kerberos files or asks the DNS.
 */
import { readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { expect, vi } from "vitest";
import { DEADLINE_MS } from "../../support/deadline.ts";
import { requireTools } from "../../support/installs/missing-tools.ts";
import { findFreePorts } from "../../support/processes/ports.ts";
import { runCommand } from "../../support/processes/run-command.ts";
import { startServerProcess, type ServerProcess } from "../../support/processes/server-process.ts";

const REALMS = ["A.TEST", "B.TEST"];

/** @throws MissingToolError */
export async function requireKdc(): Promise<void> {
  requireTools("run a KDC", ["kdc"]);
}

/** Another place than loopback: an address in a network namespace. */
export interface KdcPlace {
  readonly host: string;
  readonly netns: string;
}

export class TestKdc {
  readonly address: string;
  /** The environment for programs that use MIT's library. */
  readonly env: Readonly<Record<"KRB5_CONFIG" | "KRB5_KDC_PROFILE" | "KRB5CCNAME", string>>;
  readonly #folder: string;
  readonly #port: number;
  readonly #place: KdcPlace | undefined;
  #process: ServerProcess | undefined;

  private constructor(folder: string, port: number, place: KdcPlace | undefined) {
    this.#place = place;
    this.#folder = folder;
    this.#port = port;
    this.address = `${place?.host ?? "127.0.0.1"}:${port}`;
    this.env = {
      KRB5_CONFIG: this.file("krb5.conf"),
      KRB5_KDC_PROFILE: this.file("kdc.conf"),
      KRB5CCNAME: `FILE:${this.file("tickets")}`,
    };
  }

  /** Creates the realms, and starts their KDC. */
  static async create(folder: string, place?: KdcPlace): Promise<TestKdc> {
    const kdc = new TestKdc(folder, (await findFreePorts(1))[0]!, place);
    kdc.#configure();
    for (const realm of REALMS) {
      await kdc.run("kdb5_util", "create", "-s", "-r", realm, "-P", "master");
      await kdc.admin("addprinc -pw trust krbtgt/A.TEST@B.TEST", realm);
    }
    await kdc.start();
    return kdc;
  }

  file(name: string): string {
    return path.join(this.#folder, name);
  }

  async run(program: string, ...args: string[]): Promise<string> {
    const options = { env: this.env, cwd: this.#folder };
    return (await runCommand(program, args, options)).stdout;
  }

  async admin(command: string, realm = "A.TEST"): Promise<void> {
    await this.run("kadmin.local", "-r", realm, ...command.split(" "));
  }

  /** Adds a principal, and appends its keys to a keytab. Returns the path of the keytab. */
  async add(name: string, keytab: string, flags = "-requires_preauth"): Promise<string> {
    const [, realm] = name.split("@");
    await this.admin(`addprinc -randkey ${flags} ${name}`, realm);
    await this.admin(`ktadd -norandkey -k ${keytab} ${name}`, realm);
    return this.file(keytab);
  }

  async stop(): Promise<void> {
    await this.#process?.kill();
  }

  async start(): Promise<void> {
    const command = ["krb5kdc", "-n", ...REALMS.flatMap((realm) => ["-r", realm])];
    if (this.#place !== undefined)
      command.unshift("nsenter", `--net=/run/netns/${this.#place.netns}`);
    const { logPath } = (this.#process = await startServerProcess({
      name: "kdc",
      file: command[0]!,
      args: command.slice(1),
      folder: this.#folder,
      clientPort: this.#port,
      env: { ...this.env, LC_ALL: "C" },
    }));
    const isUp = () => expect(readFileSync(logPath, "utf8")).toContain("commencing operation");
    await vi.waitFor(isUp, DEADLINE_MS);
  }

  #configure(): void {
    const realms = (linesOf: (realm: string) => string[]): string[] => [
      "[realms]",
      ...REALMS.flatMap((realm) => [`${realm} = {`, ...linesOf(realm), "}"]),
    ];
    const client = [
      "[libdefaults]",
      "default_realm = A.TEST",
      "dns_lookup_kdc = false",
      "dns_lookup_realm = false",
      "dns_canonicalize_hostname = false",
      'qualify_shortname = ""',
      "udp_preference_limit = 1",
      ...realms(() => [`kdc = ${this.address}`]),
    ];
    const server = [
      "[kdcdefaults]",
      `kdc_listen = ${this.address}`,
      `kdc_tcp_listen = ${this.address}`,
      "[logging]",
      "default = STDERR",
      ...realms((realm) => [
        `database_name = ${this.file(realm)}`,
        `key_stash_file = ${this.file(`${realm}.stash`)}`,
      ]),
    ];
    writeFileSync(this.env.KRB5_CONFIG, `${client.join("\n")}\n`);
    writeFileSync(this.env.KRB5_KDC_PROFILE, `${server.join("\n")}\n`);
  }
}
