/**
 * Turns files of tenants into the rules in force. Each voter records which file it has loaded. One
 * that sees a quorum for its own file writes that file's rules. So a minority changes nothing,
 * whoever leads.
 */
import type { Clock, Logger } from "../../base/index.ts";
import type { TenancyRules } from "../../config/index.ts";
import { backoffMs } from "../../system/index.ts";
import { TENANCY_PATH, type ZNode } from "../../tree/index.ts";
import { Voters } from "../../zab/index.ts";
import type { Replica } from "../replica/replica.ts";
import type { RecordWriter } from "./record-writer.ts";
import { NO_FILE, RECORD_ACL, encodeRules, findRecord } from "./rules-record.ts";
import { hasClosedSubtree, pathOfVote, succeed } from "./rules-record.ts";

/** A failed write is repeated ever more slowly: ZooKeeper and 0.6.0 refuse it as leaders. */
const BACKOFF = { minMs: 1000, maxMs: 60_000 };
/** A new record has its first vote by then. */
const FIRST_VOTE_MS = 5000;
const DELETED_PER_STEP_MAX = 200;
/** What a request has besides its data, generously. */
const REQUEST_EXTRA_BYTES = 256;

export interface FileVotesOptions {
  readonly replica: Replica;
  readonly writer: RecordWriter;
  readonly sid: bigint;
  readonly clock: Clock;
  readonly logger: Logger;
}

interface Rules {
  readonly recorded: TenancyRules | undefined;
  /** They differ while the record is missing, or tenants are switched off. */
  readonly last: TenancyRules | undefined;
}

/** The next write. `key` tells whether it is the same as the last one. */
interface Step {
  readonly key: string;
  run(): void;
}

export class FileVotes {
  readonly #options: FileVotesOptions;
  #last: { key: string; retryAtMs: number; attempts: number } | undefined;

  constructor(options: FileVotesOptions) {
    this.#options = options;
  }

  /** Call when service begins: the last write may be lost with its leader. */
  restart(): void {
    this.#last = undefined;
  }

  /** Takes the next step, if there is one. Call only in service. */
  advance(file: TenancyRules | undefined, rules: Rules, nowMs: number): void {
    const step = this.#nextStep(file, rules);
    const last = this.#last;
    if (step === undefined) {
      this.restart();
      return;
    }
    const isRepeated = step.key === last?.key;
    if (isRepeated && nowMs < last.retryAtMs) return;
    const attempts = isRepeated ? last.attempts + 1 : 1;
    this.#last = { key: step.key, retryAtMs: nowMs + backoffMs(null, BACKOFF, attempts), attempts };
    step.run();
  }

  #nextStep(file: TenancyRules | undefined, { recorded, last }: Rules): Step | undefined {
    const { replica, writer, sid, clock } = this.#options;
    const record = findRecord(replica.tree);
    if (record === undefined && file === undefined) return undefined;
    const { voters } = replica.peer.membership;
    if (!voters.includes(sid)) return undefined;
    if (record === undefined) return { key: "create", run: () => this.#createRecord() };
    const own = file?.fileHash ?? NO_FILE;
    const vote = this.#voteOf(sid);
    const isInForce = own === (recorded?.fileHash ?? NO_FILE);
    if (vote !== own && (vote !== undefined || file !== undefined || !isInForce)) {
      const path = pathOfVote(sid);
      const data = Buffer.from(own);
      const run = (): void =>
        vote === undefined ? writer.create(path, data) : writer.setData(path, data, -1);
      return { key: `vote ${own}`, run };
    }
    if (!isInForce && this.#hasQuorum(own)) {
      const { version } = record;
      const next = () =>
        file ? succeed(last, file, replica.tree) : last && { ...last, fileHash: NO_FILE };
      return { key: `publish ${own} ${version}`, run: () => this.#publish(next(), version) };
    }
    const isOld = clock.wallMs() - record.ctimeMs > FIRST_VOTE_MS;
    const isUnused = isInForce && isOld && voters.every((id) => !this.#voteOf(id));
    if (!isUnused || replica.peer.role !== "leading") return undefined;
    if (last !== undefined && hasClosedSubtree(last, replica.tree)) return undefined;
    return { key: `delete ${record.childCount}`, run: () => this.#deleteSome(record) };
  }

  #voteOf(sid: bigint): string | undefined {
    return this.#options.replica.tree.getNode(pathOfVote(sid))?.data?.toString();
  }

  #hasQuorum(fileHash: string): boolean {
    const voters = new Voters([this.#options.replica.peer.membership]);
    const agreeing = voters.sids.filter((sid) => this.#voteOf(sid) === fileHash);
    const mask = agreeing.reduce((bits, sid) => bits | voters.bit(sid), 0);
    return voters.isQuorum(mask, "commit");
  }

  #createRecord(): void {
    const { replica, writer, logger } = this.#options;
    if (replica.tree.getNode(TENANCY_PATH) === undefined) {
      writer.create(TENANCY_PATH, encodeRules(undefined), RECORD_ACL);
      return;
    }
    logger.error("Cannot record the tenants: a client has created their znode, or set its ACL", {
      advice: `As a superuser, run: deleteall ${TENANCY_PATH}`,
    });
  }

  #publish(rules: TenancyRules | undefined, version: number): void {
    const { replica, writer, logger } = this.#options;
    const data = encodeRules(rules);
    const limit = replica.ensembleRequestBytesMax - REQUEST_EXTRA_BYTES;
    if (data.length <= limit) writer.setData(TENANCY_PATH, data, version);
    else {
      const fields = { bytes: data.length, limit, advice: "Raise jute.maxbuffer on all servers" };
      logger.error("Cannot record the tenants: their rules are too large for a znode", fields);
    }
  }

  /** Without tenants or their closed data, nothing remains that only superusers could read. */
  #deleteSome(record: ZNode): void {
    const { replica, writer } = this.#options;
    const children = replica.tree.table.walk(TENANCY_PATH).drop(1).take(DELETED_PER_STEP_MAX);
    const paths =
      record.childCount === 0 ? [TENANCY_PATH] : Array.from(children, (one) => one.path);
    for (const path of paths) writer.delete(path);
  }
}
