/**
 * The membership as clients of `ensemble.externalPort` see it: each member has its advertised
 * client address, or none. Clients such as Curator replace their connection string with these.
 */
import { advertisedAddressOf, type LiveSettings } from "../../config/index.ts";
import type { ConfigView } from "../../tree/index.ts";
import { JuteReader, QuorumConfigError, readStat, writeStat } from "../../wire/index.ts";
import { formatQuorumConfig, parseQuorumConfig } from "../../wire/index.ts";
import type { JuteWriter, QuorumConfig, ServerSpec } from "../../wire/index.ts";

type Settings = Pick<LiveSettings, "advertised">;

export class ExternalView implements ConfigView {
  readonly #live: Settings;
  #last: (Settings & { readonly stored: Buffer; readonly shown: Buffer }) | undefined;

  constructor(live: Settings) {
    this.#live = live;
  }

  members(config: QuorumConfig): QuorumConfig {
    const servers = [...config.servers].map(([sid, server]): [bigint, ServerSpec] => {
      const clientAddress = advertisedAddressOf(this.#live.advertised, server);
      const { addresses, role } = server;
      return [sid, { sid, addresses, role, ...(clientAddress && { clientAddress }) }];
    });
    return { ...config, servers: new Map(servers) };
  }

  data(stored: Buffer): Buffer {
    const { advertised } = this.#live;
    if (this.#last?.advertised !== advertised || !this.#last.stored.equals(stored)) {
      this.#last = { advertised, stored: Buffer.from(stored), shown: this.#rewrite(stored) };
    }
    return this.#last.shown;
  }

  /**
   * Appends the body of the reply to a write, given in Latin-1. A recorded result has no type, but
   * only that of a reconfiguration begins with a server line.
   */
  writeResult(out: JuteWriter, body: string): void {
    const bytes = Buffer.from(body, "latin1");
    if (!body.startsWith("server.", 4)) {
      out.writeRaw(bytes);
      return;
    }
    const reader = new JuteReader(bytes);
    const data = this.data(reader.readBuffer() ?? Buffer.alloc(0));
    out.writeBuffer(data);
    writeStat(out, { ...readStat(reader), dataLength: data.length });
  }

  /** The znode of a standalone server is empty, and a superuser can write anything into it. */
  #rewrite(stored: Buffer): Buffer {
    try {
      const config = parseQuorumConfig(stored.toString());
      if (config.servers.size > 0) return Buffer.from(formatQuorumConfig(this.members(config)));
    } catch (error) {
      if (!(error instanceof QuorumConfigError)) throw error;
    }
    return Buffer.from(stored);
  }
}
