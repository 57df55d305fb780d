/**
 * Formats a node's Stat as zkCli does: one `name = value` line per field, with ids in hexadecimal.
 * Times have the format of Java's `Date`, but are always in UTC.
 */
import { formatHex, type Stat } from "../../wire/index.ts";
import type { ShellArguments } from "./shell-command.ts";

export function formatStat(stat: Stat): string[] {
  return [
    `cZxid = ${formatHex(stat.czxid)}`,
    `ctime = ${formatTime(stat.ctimeMs)}`,
    `mZxid = ${formatHex(stat.mzxid)}`,
    `mtime = ${formatTime(stat.mtimeMs)}`,
    `pZxid = ${formatHex(stat.pzxid)}`,
    `cversion = ${stat.cversion}`,
    `dataVersion = ${stat.version}`,
    `aclVersion = ${stat.aversion}`,
    `ephemeralOwner = ${formatHex(stat.ephemeralOwner)}`,
    `dataLength = ${stat.dataLength}`,
    `numChildren = ${stat.numChildren}`,
  ];
}

/** Returns the lines of a Stat if `-s` asks for them. */
export function statIfWanted({ flags }: ShellArguments, stat: Stat): string[] {
  return flags.has("-s") ? formatStat(stat) : [];
}

/** Formats a time like "Thu Jan 01 00:00:00 UTC 1970". */
function formatTime(timeMs: number): string {
  const date = new Date(timeMs);
  if (Number.isNaN(date.getTime())) return `${timeMs} ms`;
  // toUTCString: "Thu, 01 Jan 1970 00:00:00 GMT"
  const [weekday, day, month, year, time] = date.toUTCString().replace(",", "").split(" ");
  return `${weekday} ${month} ${day} ${time} UTC ${year}`;
}
