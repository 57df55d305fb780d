/**
 * Reads the times and durations that people type, or paste from other programs. Every command uses
 * this reader. It takes a spelling only if it has one meaning, and otherwise says why not.
 */

/** A time in ms since 1970, or what was expected instead, as the end of a sentence. */
export type ParsedTime = { readonly timeMs: number } | { readonly expected: string };

/** The parts of a date with its time, as the groups of `LAYOUTS` name them. */
type Parts = Readonly<Partial<Record<string, string>>>;

const EXAMPLE = "2026-12-18T14:00Z";
const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;

/** Months and years have no fixed length. */
const UNITS: readonly (readonly [names: readonly string[], ms: number])[] = [
  [["ms"], 1],
  [["s", "sec", "second", "seconds"], 1000],
  [["m", "min", "minute", "minutes"], MINUTE_MS],
  [["h", "hour", "hours"], 3_600_000],
  [["d", "day", "days"], DAY_MS],
  [["w", "week", "weeks"], 7 * DAY_MS],
];

const MONTHS = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];
const WEEKDAYS = ["Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"];

const YEAR = String.raw`(?<year>\d{4})`;
const DAY = String.raw`(?<day>\d\d?)`;
const MONTH = `(?<month>${MONTHS.join("|")})`;
const WEEKDAY = `(?:(?<weekday>${WEEKDAYS.join("|")}),? )?`;
const FRACTION = String.raw`(?:[.,](?<fraction>\d+))?`;
const SECONDS = String.raw`(?::(?<second>\d\d)${FRACTION})?`;
const CLOCK = String.raw`(?<hour>\d\d?):(?<minute>\d\d)${SECONDS}(?: ?(?<half>[ap]m))?`;
const SHORT_CLOCK = String.raw`(?<hour>\d\d)(?<minute>\d\d)(?:(?<second>\d\d)${FRACTION})?`;
const DISTANCE = String.raw`([+-])([01]\d|2[0-3])(?::?([0-5]\d))?`;
/** An offset from UTC, which may have the name of its zone after it. */
const OFFSET = new RegExp(
  String.raw`^(?:(?:utc|gmt)(?=.\d\d:?\d\d))?${DISTANCE}(?: [a-z]{3,5}| \([^()]+\))?$`,
  "iu",
);
const ZONE = "(?: ?(?<zone>[a-z+-].*?))?";

const LAYOUTS = [
  // RFC 3339 and its relatives: 2026-12-18 14:00:00+00:00
  String.raw`${YEAR}-(?<month>\d\d)-(?<day>\d\d)(?:[t ]${CLOCK}${ZONE})?`,
  // The names in an archive: 20261218T140000.000Z
  String.raw`${YEAR}(?<month>\d\d)(?<day>\d\d)t${SHORT_CLOCK}${ZONE}`,
  // `date`, Java and zkCli: Fri Dec 18 14:00:00 UTC 2026
  `${WEEKDAY}${MONTH} ${DAY} ${CLOCK}${ZONE} ${YEAR}`,
  `${WEEKDAY}${DAY} ${MONTH} ${CLOCK}${ZONE} ${YEAR}`,
  // `date -R` and HTTP: Fri, 18 Dec 2026 14:00:00 +0000
  `${WEEKDAY}${DAY} ${MONTH} ${YEAR} ${CLOCK}${ZONE}`,
  // JavaScript: Fri Dec 18 2026 14:00:00 GMT+0000 (Coordinated Universal Time)
  `${WEEKDAY}${MONTH} ${DAY},? ${YEAR},? ${CLOCK}${ZONE}`,
  // Git: Fri Dec 18 14:00:00 2026 +0000
  `${WEEKDAY}${MONTH} ${DAY} ${CLOCK} ${YEAR}${ZONE}`,
].map((layout) => new RegExp(`^${layout}$`, "iu"));

/** Returns a duration such as `30s`, `1h30m` or `2 days` in ms; undefined for any other text. */
export function parseDuration(text: string): number | undefined {
  if (!/^\d{1,6} ?[a-z]+(?: ?\d{1,6} ?[a-z]+){0,5}$/u.test(text)) return undefined;
  let totalMs = 0;
  for (const [, count, unit = ""] of text.matchAll(/(\d{1,6}) ?([a-z]+)/gu)) {
    const unitMs = UNITS.find(([names]) => names.includes(unit))?.[1];
    if (unitMs === undefined) return undefined;
    totalMs += Number(count) * unitMs;
  }
  return totalMs;
}

/** Reads a time. A duration counts back from `nowMs`. Digits beyond milliseconds are cut off. */
export function parseTime(given: string, nowMs: number): ParsedTime {
  const text = given.trim().replaceAll(/\s+/gu, " ");
  const agoMs = text === "now" ? 0 : parseDuration(text.replace(/^now ?- ?| ago$/u, ""));
  if (agoMs !== undefined) return { timeMs: nowMs - agoMs };
  const [, at, whole, fraction = ""] = /^(@?)(\d+)(?:\.(\d+))?$/u.exec(text) ?? [];
  if (whole !== undefined) return readEpoch(whole, fraction, at === "@");
  for (const layout of LAYOUTS) {
    const parts = layout.exec(text)?.groups;
    if (parts !== undefined) return readParts(parts);
  }
  return { expected: `a time with its zone, such as ${EXAMPLE}, or a duration such as 2h` };
}

/** The length of a number shows its unit, from 2001 to 2286. After `@`, it counts seconds. */
function readEpoch(whole: string, fraction: string, isMarked: boolean): ParsedTime {
  if (whole.length === 13 && !isMarked) return { timeMs: Number(whole) };
  if (isMarked ? whole.length > 10 : whole.length !== 10) {
    const since = "seconds (10 digits) or milliseconds (13 digits) since 1970";
    return { expected: `${since}, a time such as ${EXAMPLE}, or a duration such as 2h` };
  }
  if (!isMarked && /^20\d\d(?:0[1-9]|1[0-2])[0-3]\d[0-2]\d$/u.test(whole)) {
    return { expected: `@${whole} for seconds since 1970, because it also looks like a date` };
  }
  return { timeMs: Number(whole) * 1000 + msOf(fraction) };
}

function readParts(parts: Parts): ParsedTime {
  const date = readDate(parts);
  if ("expected" in date) return date;
  if (parts["hour"] === undefined) {
    return { expected: `a time of day and a zone after the date, such as ${EXAMPLE}` };
  }
  const clockMs = readClock(parts);
  if (clockMs === undefined) return { expected: "a valid time of day" };
  const { zone } = parts;
  if (zone === undefined) {
    return { expected: "a time with its zone: add Z for UTC, or an offset such as +01:00" };
  }
  const offsetMs = readOffset(zone);
  if (offsetMs !== undefined) return { timeMs: date.timeMs + clockMs - offsetMs };
  // CST and IST name several zones, people say CET in summer too, and POSIX reads UTC+2 as -02:00.
  const why = /^[a-z]/iu.test(zone) ? "is ambiguous" : "is not an offset";
  return { expected: `Z, UTC or an offset such as +01:00 as the zone, because '${zone}' ${why}` };
}

/** Returns the beginning of the day in UTC. */
function readDate({ year = "", month = "", day = "", weekday }: Parts): ParsedTime {
  const index = /^\d/u.test(month) ? Number(month) - 1 : MONTHS.indexOf(month.toLowerCase());
  if (index < 0 || index > 11) return { expected: `a valid date: there is no month ${month}` };
  const date = new Date(0);
  date.setUTCFullYear(Number(year), index, Number(day));
  if (date.getUTCMonth() !== index) {
    return { expected: `a valid date: that month has no day ${Number(day)}` };
  }
  const actual = WEEKDAYS[date.getUTCDay()] ?? "";
  if (weekday !== undefined && weekday.toLowerCase() !== actual.toLowerCase()) {
    return { expected: `a valid date: that day is a ${actual}, not a ${weekday}` };
  }
  return { timeMs: date.getTime() };
}

/** Returns the ms since midnight. 24:00 is the end of the day. */
function readClock({ hour, minute, second = "0", fraction = "", half }: Parts): number | undefined {
  let hours = Number(hour);
  if (half !== undefined) {
    if (hours < 1 || hours > 12) return undefined;
    hours = (hours % 12) + (half.toLowerCase() === "pm" ? 12 : 0);
  }
  const ms = (hours * 60 + Number(minute)) * MINUTE_MS + Number(second) * 1000 + msOf(fraction);
  return Number(minute) < 60 && Number(second) < 60 && ms <= DAY_MS ? ms : undefined;
}

/** Returns how far a zone is ahead of UTC, in ms. A name after an offset only repeats it. */
function readOffset(zone: string): number | undefined {
  if (/^(?:z|utc?|gmt)$/iu.test(zone)) return 0;
  const [, sign, hours, minutes = "0"] = OFFSET.exec(zone) ?? [];
  if (hours === undefined) return undefined;
  return (sign === "-" ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * MINUTE_MS;
}

function msOf(fraction: string): number {
  return Number(fraction.padEnd(3, "0").slice(0, 3));
}
