/** A history that a test writes as the files of a server, and the commands that read them. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { nullLogger } from "../../../src/base/index.ts";
import { registerRestore, type CommandDeps } from "../../../src/cli/index.ts";
import { SnapshotFileEncoder, encodeLogHeader, verifyFolders } from "../../../src/storage/index.ts";
import { DIGEST_VERSION, DataTree, TreeRecovery } from "../../../src/tree/index.ts";
import {
  RECORD_OVERHEAD_BYTES,
  encodeRecord,
  JuteWriter,
  OpCode,
  encodeSnapshotBody,
  makeZxid,
  openAcl,
  payloadZxid,
  writeTxn,
  zxidEpoch,
  type Txn,
} from "../../../src/wire/index.ts";
import { runCommands } from "../../cli/support/run-commands.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

export const BEGIN_MS = Date.UTC(2026, 5, 1);

/** A server with a `dataLogDir`. Each transaction creates a node below `/q`, a second later. */
export class ServerHistory {
  readonly folder = temporaryFolder();
  readonly data = join(this.folder, "data");
  readonly log = join(this.folder, "log");
  readonly tree = new DataTree();
  zxid = makeZxid(1, 0);
  timeMs = BEGIN_MS;
  #unwritten: Buffer[] = [];

  constructor() {
    for (const each of [this.data, this.log])
      mkdirSync(join(each, "version-2"), { recursive: true });
    this.snapshot();
    this.#create("/q", 1);
  }

  /** Makes transactions. The first one of the history was the creation of `/q`. */
  add(count: number): this {
    for (let left = count; left > 0; left--) {
      const counter = this.tree.getNode("/q")!.cversion;
      this.#create(`/q/n-${counter}`, counter + 1);
    }
    return this;
  }

  beginEpoch(epoch: number): this {
    this.zxid = makeZxid(epoch, 0);
    return this;
  }

  /** Writes the transactions since the last call as a log, and the epochs. Returns the file. */
  roll(): string {
    const payloads = this.#unwritten.splice(0);
    const records = payloads.map((payload) => {
      const record = Buffer.alloc(payload.length + RECORD_OVERHEAD_BYTES);
      encodeRecord(record, 0, payload);
      return record;
    });
    const file = join(this.log, "version-2", `log.${payloadZxid(payloads[0]!).toString(16)}`);
    writeFileSync(file, Buffer.concat([encodeLogHeader(), ...records]));
    for (const name of ["currentEpoch", "acceptedEpoch"]) {
      writeFileSync(join(this.data, "version-2", name), String(zxidEpoch(this.zxid)));
    }
    return file;
  }

  /**
   * Writes the present tree as a snapshot that began at `from`, and claims to end at `zxid`.
   * Returns the file.
   */
  snapshot(from = this.tree.lastProcessedZxid, zxid = this.tree.lastProcessedZxid): string {
    const { digest } = this.tree;
    const encoder = new SnapshotFileEncoder();
    const parts = [encoder.header()];
    for (const chunk of encodeSnapshotBody(this.tree)) parts.push(Buffer.from(encoder.body(chunk)));
    parts.push(encoder.trailer({ zxid, version: DIGEST_VERSION, digest }, from));
    const file = join(this.data, "version-2", `snapshot.${from.toString(16)}`);
    writeFileSync(file, Buffer.concat(parts));
    return file;
  }

  #create(path: string, parentCVersion: number): void {
    const node = { path, data: null, acl: openAcl, ephemeral: false, parentCVersion };
    this.apply({ type: OpCode.create, ...node });
  }

  apply(txn: Txn, clientId = 1n): void {
    this.zxid += 1n;
    this.timeMs += 1000;
    const header = { clientId, cxid: 0, zxid: this.zxid, timeMs: this.timeMs, type: txn.type };
    this.tree.apply(header, txn);
    const writer = new JuteWriter(256);
    const digest = { version: DIGEST_VERSION, treeDigest: this.tree.digest };
    writeTxn(writer, header, txn, txn.type === OpCode.error ? null : digest);
    this.#unwritten.push(writer.takeCopy());
  }
}

/** The result of `ensemble restore --json`. */
export interface RestoreResult {
  readonly zxid: string;
  readonly time: string;
  readonly warnings: string[];
  readonly aside: string | null;
  readonly undo: string | null;
}

/** Runs the command in this process. Throws what it throws. */
export async function runRestore(
  words: readonly string[],
  deps: Partial<CommandDeps> = {},
): Promise<RestoreResult & { remarks: string[] }> {
  const all = ["restore", ...words, "--json"];
  const { lines, remarks, error } = await runCommands([registerRestore], all, deps);
  if (error !== undefined) throw error as Error;
  return { ...(JSON.parse(lines[0]!) as RestoreResult), remarks };
}

/** Returns what a server would find in its folders: `counter` is that of `/q`. */
export async function stateOf(dataDir: string, dataLogDir = dataDir) {
  const recovery = new TreeRecovery();
  const state = await verifyFolders({ dataDir, dataLogDir, logger: nullLogger }, recovery);
  const { childCount, cversion } = recovery.tree.getNode("/q") ?? {};
  return { ...state, childCount, counter: cversion };
}
