import { expect, test } from "vitest";
import { parseDuration, parseTime } from "../../src/base/index.ts";

const AT = Date.UTC(2026, 11, 18, 14);
const NOW = AT + 7_200_000;

test.each([
  "2026-12-18T14:00Z",
  "2026-12-18t14:00:00z",
  " 2026-12-18 14:00:00+00:00\n",
  "2026-12-18T14:00:00+0000",
  "2026-12-18 14:00:00+00",
  "2026-12-18 14:00:00 UTC",
  "2026-12-18 14:00 GMT",
  "2026-12-18T19:30+05:30",
  "2026-12-18 9:00 -0500",
  "2026-12-18T24:00:00+10:00",
  "2026-12-18 15:00 UTC+01:00",
  "2026-12-18T14:00:00,000999999+00:00",
  "2026-12-18 15:00:00.000000001 +0100 CET",
  "Fri Dec 18 14:00:00 UTC 2026",
  "Fri Dec 18 17:00:00 +03 2026",
  "Fri Dec 18 02:00:00 PM UTC 2026",
  "Fri Dec 18 12:00:00 AM -14 2026",
  "Fri 18 Dec 2026 02:00:00 PM UTC",
  "Fri 18 Dec 14:00:00 GMT 2026",
  "Fri, 18 Dec 2026 14:00:00 +0000",
  "Fri, 18 Dec 2026 14:00:00 GMT",
  "Fri Dec 18 15:00:00 2026 +0100",
  "Fri Dec 18 2026 15:00:00 GMT+0100 (Central European Standard Time)",
  "20261218T140000.000Z",
  "20261218T1500+0100",
  `${AT / 1000}`,
  `@${AT / 1000}`,
  `${AT}`,
  "2h",
  "2h ago",
  "2 hours ago",
  "1h60m",
  "now-2h",
])("%j is 14:00 in UTC", (text) => {
  expect(parseTime(text, NOW)).toEqual({ timeMs: AT });
});

test.each([
  ["now", NOW],
  ["2026-12-18T14:00:00.5Z", AT + 500],
  ["2026-12-18T14:00:00.123999Z", AT + 123],
  [`${AT / 1000}.25`, AT + 250],
  ["@0", 0],
  ["Tue Dec  8 14:00:00 UTC 2026", Date.UTC(2026, 11, 8, 14)],
  ["2028-02-29T00:00Z", Date.UTC(2028, 1, 29)],
])("%j is %d", (text, timeMs) => {
  expect(parseTime(text, NOW)).toEqual({ timeMs });
});

test.each([
  ["2026-12-18T14:00:00", "add Z for UTC"],
  ["20261218T140000", "add Z for UTC"],
  ["Fri Dec 18 14:00:00 2026", "add Z for UTC"],
  ["2026-12-18 02:00 PM", "add Z for UTC"],
  ["2026-12-18", "a time of day and a zone"],
  ["Fri Dec 18 14:00:00 CST 2026", "'CST' is ambiguous"],
  ["2026-12-18 14:00 UTC+2", "'UTC+2' is ambiguous"],
  ["2026-12-18T14:00+25:00", "'+25:00' is not an offset"],
  ["2027-02-30T00:00Z", "that month has no day 30"],
  ["2027-02-29T00:00Z", "that month has no day 29"],
  ["2027-01-00T00:00Z", "that month has no day 0"],
  ["2027-13-01T00:00Z", "no month 13"],
  ["Thu Dec 18 14:00:00 UTC 2026", "that day is a Fri, not a Thu"],
  ["2026-12-18T24:01Z", "a valid time of day"],
  ["2026-12-18T14:60Z", "a valid time of day"],
  ["2026-12-18 14:00 PM UTC", "a valid time of day"],
  ["2026121814", "it also looks like a date"],
  ["20261218", "seconds (10 digits)"],
  ["202612181400", "seconds (10 digits)"],
  ["30", "or a duration such as 2h"],
  ["12/18/2026 14:00 UTC", "a time with its zone, such as"],
  ["yesterday 14:00", "a time with its zone, such as"],
  ["1M", "a time with its zone, such as"],
  ["-2h", "a time with its zone, such as"],
  ["", "a time with its zone, such as"],
])("%j is refused: %s", (text, reason) => {
  expect(parseTime(text, NOW)).toEqual({ expected: expect.stringContaining(reason) });
});

test.each([
  ["0s", 0],
  ["250ms", 250],
  ["1h30m", 5_400_000],
  ["2 weeks", 14 * 86_400_000],
  ["7", undefined],
  ["1.5h", undefined],
  ["1 month", undefined],
  ["2h ago", undefined],
])("the duration %j is %s", (text, ms) => {
  expect(parseDuration(text)).toBe(ms);
});
