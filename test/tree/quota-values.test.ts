import { describe, expect, test } from "vitest";
import { formatQuotaValues, parseQuotaValues } from "../../src/tree/quota-values.ts";

const reformat = (text: string): string => formatQuotaValues(parseQuotaValues(Buffer.from(text)));

describe("The text of quota nodes", () => {
  test.each([
    "count=5,bytes=100",
    "count=-1,bytes=-1",
    "count=-1,bytes=-1=;byteHardLimit=200",
    "count=2,bytes=3=;byteHardLimit=9223372036854775807;countHardLimit=4",
  ])("is written as it was read: %s", (text) => {
    expect(reformat(text)).toBe(text);
  });

  test.each([
    ["", "count=-1,bytes=-1"],
    ["bytes=7", "count=-1,bytes=7"],
    ["count=,bytes==4;;x", "count=-1,bytes=-1"],
    ["count=+3;bytes=1e9", "count=3,bytes=-1"],
    ["nonsense=1\0", "count=-1,bytes=-1"],
  ])("is read as far as it is valid: %j", (text, expected) => {
    expect(reformat(text)).toBe(expected);
  });

  test("has no figures when it is missing", () => {
    expect(parseQuotaValues(null).size).toBe(0);
  });
});
