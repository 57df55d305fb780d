/** An archive in a store that protects its objects, so that each second has left a segment. */
import { pointOfTxn } from "../../../src/backup/archive/log-content.ts";
import { BackupError } from "../../../src/backup/backup-error.ts";
import { segmentName } from "../../../src/backup/names/object-names-format.ts";
import { ResponseError } from "../../../src/backup/stores/bucket-errors.ts";
import { encodeLogHeader } from "../../../src/storage/index.ts";
import { OpCode, RECORD_OVERHEAD_BYTES, encodeRecord } from "../../../src/wire/index.ts";
import { ArchivedHistory, MemoryStore } from "./archived-history.ts";

export class ProtectingStore extends MemoryStore {
  protects = (_name: string): boolean => false;
  status = 403;
  readonly counts = { listed: 0, removed: 0 };

  override async list(folder: string, after?: string) {
    const objects = await super.list(folder, after);
    this.counts.listed += objects.length;
    return objects;
  }

  override async remove(name: string): Promise<void> {
    this.counts.removed += 1;
    if (!this.protects(name)) return super.remove(name);
    const cause = new ResponseError({ status: this.status, headers: {} }, "forbidden", "hold");
    throw new BackupError("unavailable", `Cannot remove '${name}'`, { cause });
  }

  named(part: string): string[] {
    return [...this.objects.keys()].filter((name) => name.includes(part)).sort();
  }
}

export async function unmergedArchive(seconds: number, secondsPerBase: number) {
  const history = new ArchivedHistory(new ProtectingStore());
  history.create("/a", 1);
  for (let second = 0; second < seconds; second++) {
    if (second % secondsPerBase === 0) await history.addBase();
    history.skewMs -= 59_000;
    const payload = history.commit({
      type: OpCode.setData,
      path: "/a",
      data: Buffer.from("x"),
      version: second + 1,
    });
    const [point, content] = [pointOfTxn(payload), encodeSegment(payload)];
    const segment = { first: point, last: point, previous: point.zxid - 1n, bytes: content.length };
    history.store.objects.set(segmentName("demo", segment), content);
  }
  return history;
}

/** A Zstandard frame with one raw block below 256 bytes. Compressing a week would take minutes. */
function encodeSegment(payload: Buffer): Buffer {
  const record = Buffer.allocUnsafe(payload.length + RECORD_OVERHEAD_BYTES);
  encodeRecord(record, 0, payload);
  const log = Buffer.concat([encodeLogHeader(), record]);
  const head = Buffer.from([0x28, 0xb5, 0x2f, 0xfd, 0x20, log.length, 0, 0, 0]);
  head.writeUIntLE((log.length << 3) | 1, 6, 3);
  return Buffer.concat([head, log]);
}
