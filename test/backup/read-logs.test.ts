import { expect, onTestFinished, test, vi } from "vitest";
import * as logContent from "../../src/backup/archive/log-content.ts";
import { openArchive } from "../../src/backup/archive/open-archive.ts";
import { readSegments } from "../../src/backup/archive/read-logs.ts";
import { OBJECT_BYTES_MAX } from "../../src/backup/stores/store.ts";
import { payloadZxid } from "../../src/wire/index.ts";
import { SLOW } from "../support/scale.ts";
import { ArchivedHistory, MemoryStore } from "./support/archived-history.ts";

/** A store that answers a turn later, and counts what it is asked at the same time. */
class SlowStore extends MemoryStore {
  readingCount = 0;
  readingMax = 0;

  override async *read(name: string): AsyncGenerator<Buffer> {
    this.readingCount += 1;
    this.readingMax = Math.max(this.readingMax, this.readingCount);
    await new Promise((resolve) => setImmediate(resolve));
    yield* super.read(name);
    this.readingCount -= 1;
  }
}

async function archiveOf(count: number): Promise<ArchivedHistory<SlowStore>> {
  const history = new ArchivedHistory(new SlowStore());
  for (let number = 1; number <= count; number++) {
    history.create(`/n${number}`, number + 1);
    await history.addSegment(number, number);
  }
  return history;
}

test("readSegments() returns the logs in their order, and reads up to eight at a time", async () => {
  const { store } = await archiveOf(20);
  const { segments: logs } = await openArchive(store, "demo");
  const zxids: bigint[] = [];
  for await (const { payloads } of readSegments(store, logs))
    zxids.push(...payloads.map(payloadZxid));
  expect(zxids).toEqual(Array.from({ length: 20 }, (_, index) => 0x100000001n + BigInt(index)));
  expect(store.readingMax).toBe(8);
});

test("readSegments() reports a damaged segment in its turn", async () => {
  const { store } = await archiveOf(6);
  const { segments } = await openArchive(store, "demo");
  store.objects.set(segments[3]!.name, Buffer.from("damaged"));
  const read = await Array.fromAsync(readSegments(store, segments));
  expect(read.map(({ payloads }) => payloads.length)).toEqual([1, 1, 1, 0, 1, 1]);
  expect(read[3]!.error?.message).toContain(segments[3]!.name);
});

test("readSegments() decodes no segment before its turn", async () => {
  const { store } = await archiveOf(10);
  const { segments } = await openArchive(store, "demo");
  const decode = vi.spyOn(logContent, "decodeSegment");
  onTestFinished(() => decode.mockRestore());
  for await (const { segment } of readSegments(store, segments)) {
    await new Promise((resolve) => setImmediate(resolve));
    expect(decode.mock.lastCall?.[1]).toBe(segment);
  }
  expect(decode).toHaveBeenCalledTimes(10);
});

test("readSegments() reports a lost segment in its turn, also to a slow reader", async () => {
  const { store } = await archiveOf(3);
  const { segments } = await openArchive(store, "demo");
  store.objects.delete(segments[2]!.name);
  const errors = [];
  for await (const { error } of readSegments(store, segments)) {
    await new Promise((resolve) => setImmediate(resolve));
    errors.push(error);
  }
  expect(errors).toMatchObject([null, null, { code: "not-found" }]);
});

test("readSegments() never takes a part of a truncated segment for the whole", async () => {
  const { store } = await archiveOf(1);
  const { segments } = await openArchive(store, "demo");
  const content = store.objects.get(segments[0]!.name)!;
  // The last four bytes are only a checksum.
  for (let length = 0; length < content.length - 4; length++) {
    store.objects.set(segments[0]!.name, content.subarray(0, length));
    const read = await Array.fromAsync(readSegments(store, segments));
    expect(read).toMatchObject([{ payloads: [], error: { code: "damaged" } }]);
  }
});

test("readSegments() lets the log of a base be longer than a segment", SLOW, async () => {
  const history = await archiveOf(0);
  for (const number of [1, 2]) history.create(`/n${number}`, number);
  await history.addSegment(1, 2);
  await history.addBase();
  const { store } = history;
  const { bases, segments } = await openArchive(store, "demo");
  const segment = segments[0]!;
  const log = { ...segment, name: bases[0]!.snapshot.name.replace("/snapshot.", "/log.") };
  const payloads = await logContent.readLog(store, segment.name);
  const long = payloads.map((payload) => Buffer.concat([payload], OBJECT_BYTES_MAX / 2));
  const content = await logContent.encodeLog(long);
  for (const { name } of [log, segment]) store.objects.set(name, content);
  const read = await Array.fromAsync(
    readSegments(store, [log, segment]),
    (it) => it.error?.message,
  );
  expect(read).toEqual([undefined, undefined, expect.stringContaining("limit of 160 MiB")]);
});
