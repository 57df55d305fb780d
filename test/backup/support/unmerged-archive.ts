/** An archive in a store that protects its objects, so that each second has left a segment. */
import { BackupError } from "../../../src/backup/backup-error.ts";
import { ResponseError } from "../../../src/backup/stores/bucket-errors.ts";
import { OpCode } from "../../../src/wire/index.ts";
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
    history.commit({
      type: OpCode.setData,
      path: "/a",
      data: Buffer.from("x"),
      version: second + 1,
    });
    await history.addSegment(second + 2, second + 2);
  }
  return history;
}
