import { describe, expect, test } from "vitest";
import { StatPages } from "../../src/tree/nodes/stat-pages.ts";
import { STAT_ROW_BYTES, StatRow } from "../../src/tree/nodes/stat-row.ts";
import { JuteWriter, writeStat, type StatPersisted } from "../../src/wire/index.ts";
import { writeStatPersisted } from "../../src/wire/records.ts";

/**
 * Returns a stat whose fields all depend on `seed`. Some of them are at the edge of their range.
 */
function stat(seed: number): StatPersisted {
  return {
    czxid: BigInt(seed),
    mzxid: 2n ** 63n - 1n - BigInt(seed),
    pzxid: -(2n ** 63n) + BigInt(seed),
    ctimeMs: 1_700_000_000_000 + seed,
    mtimeMs: -1 - seed,
    version: -1 - seed,
    cversion: 2 ** 31 - 1 - seed,
    aversion: seed,
    ephemeralOwner: 2n ** 56n + BigInt(seed),
  };
}

/** Returns the fields of a row as a plain object. */
function fieldsOf(row: StatRow): StatPersisted {
  const { czxid, mzxid, pzxid, ctimeMs, mtimeMs, version, cversion, aversion } = row;
  const { ephemeralOwner } = row;
  return {
    ...{ czxid, mzxid, pzxid, ctimeMs, mtimeMs, version, cversion, aversion },
    ephemeralOwner,
  };
}

function takeRow(pages: StatPages, fields: StatPersisted): StatRow {
  const taken = pages.take();
  const row = new StatRow(pages.pageOf(taken), pages.offsetOf(taken));
  row.setStat(fields);
  return row;
}

describe("StatPages", () => {
  test("keeps rows separate across many pages", () => {
    const pages = new StatPages(STAT_ROW_BYTES);
    const rows = Array.from({ length: 5000 }, (_, seed) => takeRow(pages, stat(seed)));
    expect(rows.map(fieldsOf)).toEqual(rows.map((_, seed) => stat(seed)));
  });

  test("reuses the rows that were given back, and no others", () => {
    const pages = new StatPages(STAT_ROW_BYTES);
    const rows = Array.from({ length: 3000 }, (_, seed) => takeRow(pages, stat(seed)));
    const kept = rows.filter((_, seed) => seed % 3 !== 0);
    for (const seed of rows.keys()) if (seed % 3 === 0) pages.free(seed + 1);
    const later = Array.from({ length: 1000 }, (_, at) => takeRow(pages, stat(10_000 + at)));
    expect(pages.take()).toBe(3001);
    expect(kept.map((row) => row.czxid % 3n)).not.toContain(0n);
    expect(later.map(fieldsOf)).toEqual(later.map((_, at) => stat(10_000 + at)));
  });

  test("frees a large block with its last row, and fills the first blocks first", () => {
    const pages = new StatPages(1024);
    const rows = Array.from({ length: 10_000 }, (_, seed) => takeRow(pages, stat(seed)));
    for (let row = 2; row < 10_000; row++) pages.free(row);
    expect(pages).toMatchObject({ spareRows: 9998, droppedBytes: 0 });
    pages.free(10_000);
    expect(pages).toMatchObject({ spareRows: 4094, droppedBytes: (10_001 - 4096) * 1024 });
    expect(fieldsOf(rows[0]!)).toEqual(stat(0));
    const again = Array.from({ length: 9999 }, () => pages.take());
    expect(Math.max(...again.slice(0, 4094))).toBe(4095);
    expect(new Set([1, ...again]).size).toBe(10_000);
  });
});

describe("StatRow", () => {
  test("keeps nothing of its last node for a new one", () => {
    const row = takeRow(new StatPages(STAT_ROW_BYTES), stat(1));
    row.refreshDigest();
    row.setNew(0n, { zxid: 7n, timeMs: 9 });
    expect(Object.values(fieldsOf(row))).toEqual([7n, 7n, 7n, 9, 9, 0, 0, 0, 0n]);
    expect(row.digest).toBe(0);
  });

  test("writes the same bytes as the codecs", () => {
    const row = takeRow(new StatPages(STAT_ROW_BYTES), { ...stat(1), cversion: 4 });
    const [actual, expected] = [new JuteWriter(), new JuteWriter()];
    row.writePersisted(actual);
    row.writeStat(actual, row.ephemeralOwner, 8, 3);
    writeStatPersisted(expected, fieldsOf(row));
    writeStat(expected, { ...stat(1), cversion: 5, dataLength: 8, numChildren: 3 });
    expect(actual.peek()).toEqual(expected.peek());
  });
});
