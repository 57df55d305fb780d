/**
 * Three members that begin with everything open, and follow the advice of the safety report until
 * it has none. They run on loopback, so the report gets their files with other addresses.
 */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { askServer } from "../../../src/admin/index.ts";
import { nullLogger } from "../../../src/base/index.ts";
import { loadServerConfig, parseServerConfig } from "../../../src/config/index.ts";
import { checkSafety, startServer } from "../../../src/server/index.ts";
import type { RunningServer } from "../../../src/server/start-server.ts";
import { systemTimers } from "../../../src/system/timers.ts";
import { TestAuthority } from "../../support/certificates.ts";
import { writeKeys } from "../../support/disk-keys.ts";
import { formatZooCfg } from "../../support/ensemble/member-layout.ts";
import { eventually } from "../../support/eventually.ts";
import { findFreePorts } from "../../support/processes/ports.ts";
import { digestJaas } from "../../support/quorum-jaas.ts";
import { watched } from "../../support/secrets/log-watch.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

type Lines = Record<string, string | number | boolean | null>;

const IDS = [1, 2, 3];
const hostOf = (id: number): string => `127.0.0.${id}`;

export class SecuredEnsemble {
  readonly folder = temporaryFolder();
  readonly ports: Readonly<Record<"client" | "quorum" | "election" | "admin" | "metrics", number>>;
  /** The client options of the administrator, who is no superuser. */
  readonly tls: { readonly ca: string; readonly cert: string; readonly key: string };
  readonly #followed = new Set<string>();
  #servers: RunningServer[] = [];

  private constructor([client = 0, quorum = 0, election = 0, admin = 0, metrics = 0]: number[]) {
    this.ports = { client, quorum, election, admin, metrics };
    const days = [-1, 400] as const;
    const authority = new TestAuthority("Authority", undefined, days);
    const issue = (name: string, addresses: string[] = []) => {
      const own = authority.issue({ subject: { CN: name }, addresses, days });
      writeFileSync(this.file(`${name}.pem`), own.key + own.cert);
      return own;
    };
    this.tls = { ...issue("admin"), ca: authority.credentials.cert };
    issue("guest");
    issue("member", IDS.map(hostOf));
    writeFileSync(this.file("ca.pem"), this.tls.ca);
    writeFileSync(this.file("jaas"), digestJaas());
    writeKeys(this.file("keys"), 1);
    for (const id of IDS) {
      mkdirSync(this.file(`data-${id}`));
      writeFileSync(this.file(`data-${id}/myid`), `${id}\n`);
    }
    onTestFinished(() => this.stop());
  }

  static async layOut(): Promise<SecuredEnsemble> {
    return new SecuredEnsemble(await findFreePorts(5));
  }

  file(name: string): string {
    return join(this.folder, name);
  }

  address(id = 1): string {
    return `${hostOf(id)}:${this.ports.client}`;
  }

  /** Returns the codes of the report about the first member, as if it were on a network. */
  async findings(): Promise<string[]> {
    const text = this.#text(1).replaceAll("127.0.0.", "192.0.2.");
    const read = (file: string): string => readFileSync(file, "utf8");
    const config = parseServerConfig(text, this.file("1.cfg"), read);
    const { findings, unread } = await checkSafety(config, systemTimers);
    return [...findings.map(({ code }) => code), ...(unread === null ? [] : [unread])];
  }

  /** Follows all advice about settings. Returns the codes that it has followed. */
  async followAdvice(): Promise<string[]> {
    for (;;) {
      const codes = (await this.findings()).filter((code) => code in this.#remedies(1));
      const fresh = codes.filter((code) => !this.#followed.has(code));
      if (fresh.length === 0) return [...this.#followed];
      for (const code of fresh) this.#followed.add(code);
    }
  }

  async start(): Promise<void> {
    for (const id of IDS) {
      writeFileSync(this.file(`${id}.cfg`), this.#text(id));
      const config = loadServerConfig(this.file(`${id}.cfg`));
      const logger = watched(nullLogger);
      this.#servers.push(await startServer({ config, logger, clock: systemTimers }));
    }
    await this.whenServing();
  }

  /** Returns the id of the leader. */
  async whenServing(): Promise<number> {
    let modes: (string | null)[] = [];
    const modeOf = async (id: number): Promise<string | null> => {
      const answer = await askServer({ host: hostOf(id), port: this.ports.client }, this);
      return answer.ok ? answer.value.mode : null;
    };
    const allServe = async (): Promise<boolean> => {
      modes = await Promise.all(IDS.map(modeOf));
      return modes.includes("leader") && !modes.includes(null);
    };
    await eventually("all members serve", allServe);
    return modes.indexOf("leader") + 1;
  }

  async stop(): Promise<void> {
    await Promise.all(this.#servers.splice(0).map((server) => server.stop({ handsOver: false })));
  }

  /** Returns the lines that name the stores of one owner. */
  stores(prefix: string, owner = "member"): Record<string, string> {
    return {
      [`${prefix}.keyStore.location`]: this.file(`${owner}.pem`),
      [`${prefix}.trustStore.location`]: this.file("ca.pem"),
    };
  }

  #text(id: number): string {
    const remedies = this.#remedies(id);
    const lines = Object.assign(
      this.#open(id),
      ...[...this.#followed].map((code) => remedies[code]),
    ) as Lines;
    const set = Object.entries(lines).filter(([, value]) => value !== null);
    return formatZooCfg(Object.fromEntries(set) as Record<string, string>);
  }

  #open(id: number): Lines {
    const { client, quorum, election, admin, metrics } = this.ports;
    const members = IDS.map((one) => [`server.${one}`, `${hostOf(one)}:${quorum}:${election}`]);
    return {
      ...(Object.fromEntries(members) as Lines),
      dataDir: this.file(`data-${id}`),
      // Long limits, so that no link ends because the machine is busy.
      ...{ tickTime: 1000, initLimit: 120, syncLimit: 120, maxSessionTimeout: 120_000 },
      ...{ preAllocSize: 64, forceSync: "no", skipACL: "yes", "audit.enable": true },
      ...{ clientPort: client, clientPortAddress: hostOf(id), "4lw.commands.whitelist": "*" },
      ...{ "admin.serverPort": admin, "admin.serverAddress": hostOf(id) },
      "ensemble.joiners": true,
      "ensemble.ssl.quorum.guests": "guest",
      "metricsProvider.className":
        "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
      "metricsProvider.httpHost": hostOf(id),
      "metricsProvider.httpPort": metrics,
    };
  }

  /** Where the advice offers several ways, all are taken. */
  #remedies(id: number): Record<string, Lines> {
    return {
      plain_client_port: {
        ...this.stores("ssl"),
        ...{ clientPort: null, clientPortAddress: null },
        ...{ secureClientPort: this.ports.client, secureClientPortAddress: hostOf(id) },
      },
      digest_without_tls: { "DigestAuthenticationProvider.enabled": false },
      anonymous_clients: {
        "enforce.auth.enabled": true,
        "enforce.auth.schemes": "x509",
        "ssl.clientAuth": "need",
      },
      revealing_words: { "4lw.commands.whitelist": null },
      plain_quorum: { ...this.stores("ssl.quorum"), sslQuorum: true },
      anonymous_servers: {
        "java.security.auth.login.config": this.file("jaas"),
        "quorum.auth.enableSasl": true,
        "quorum.auth.learnerRequireSasl": true,
        "quorum.auth.serverRequireSasl": true,
      },
      plain_admin_port: { "admin.forceHttps": true },
      anonymous_admin: { "admin.needClientAuth": true },
      plain_metrics_port: {
        ...this.stores("metricsProvider.ssl"),
        ...{ "metricsProvider.httpPort": null, "metricsProvider.httpsPort": this.ports.metrics },
      },
      acls_skipped: { skipACL: null },
      plain_files: { "ensemble.encryption.keyFile": this.file("keys") },
      plain_audit_log: { "ensemble.audit.file": this.file(`${id}-audit.log`) },
      unsynced_log: { forceSync: null },
    };
  }
}
