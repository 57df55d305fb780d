import { describe, expect, test } from "vitest";
import { isEnsembleId } from "../../src/wire/branch.ts";
import {
  formatVolumeRecord,
  parseVolumeRecord,
  plainVolume,
} from "../../src/wire/volume-record.ts";
import { WireError } from "../../src/wire/wire-error.ts";

describe("parseVolumeRecord()", () => {
  test("reads what formatVolumeRecord() writes", () => {
    const record = { ensembleId: "a-1", isIdSettled: true, isIncomplete: true };
    expect(parseVolumeRecord(formatVolumeRecord(record))).toEqual(record);
    expect(parseVolumeRecord(formatVolumeRecord(plainVolume))).toEqual(plainVolume);
  });

  test("refuses a truncated record, a later version, and text that is no record", () => {
    const text = formatVolumeRecord(plainVolume);
    const bad = ["", "null", "[]", text.slice(0, 20), text.replace('"version":1', '"version":2')];
    for (const each of bad) expect(() => parseVolumeRecord(each)).toThrow(WireError);
  });
});

describe("isEnsembleId()", () => {
  test("accepts a UUID, but no text that is empty, too long or has other characters", () => {
    expect(isEnsembleId("0f8fad5b-d9cb-469f-a165-70867728950e")).toBe(true);
    for (const text of ["", "-a", "a b", "a\n", "ä", "a".repeat(65)]) {
      expect(isEnsembleId(text)).toBe(false);
    }
  });
});
