/** When an archiver makes bases, also while clocks change to and from summer time. */
import { describe, expect, test } from "vitest";
import { Schedule } from "../../src/backup/maintenance/schedule.ts";

const DAY_MS = 86_400_000;

describe("Schedule", () => {
  test.each(["Europe/Berlin", "America/New_York", "Australia/Lord_Howe", "UTC"])(
    "02:30 daily comes once on each day of the year in %s",
    (zone) => {
      const schedule = new Schedule("30 2 * * *", zone);
      const dayOf = (timeMs: number): string =>
        new Date(timeMs).toLocaleDateString("sv", { timeZone: zone });
      const startMs = Date.UTC(2026, 0, 1, 12);
      const found: string[] = [];
      for (let timeMs = startMs; found.length < 365;) {
        timeMs = schedule.nextMs(timeMs);
        found.push(dayOf(timeMs));
      }
      const expected = Array.from({ length: 365 }, (_, day) => dayOf(startMs + (day + 1) * DAY_MS));
      expect(found).toEqual(expected);
    },
  );

  test("a start within the repeated hour does not run the day's drill twice", () => {
    const schedule = new Schedule("30 2 * * *", "Europe/Berlin");
    const atSecond2am = Date.UTC(2026, 9, 25, 1, 10);
    expect(new Date(schedule.nextMs(atSecond2am)).toISOString()).toBe("2026-10-26T01:30:00.000Z");
  });

  test.each([
    ["61 * * * *", "UTC", "--schedule is '61 * * * *': expected a cron expression"],
    ["0 0 30 2 *", "UTC", "--schedule is '0 0 30 2 *': this date never occurs"],
    ["@daily", "Mars/Base", "--time-zone is 'Mars/Base': expected a time zone"],
  ])("refuses %s in %s", (expression, zone, message) => {
    expect(() => new Schedule(expression, zone)).toThrow(message);
  });
});
