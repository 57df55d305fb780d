/** Prints the result of `top` for people. */
import {
  formatBytes,
  formatCount,
  formatDuration,
  formatErrors,
  orDash,
} from "../../base/index.ts";
import type { Load, Rates } from "../../diagnose/index.ts";
import { escapeLine } from "../../system/index.ts";
import type { Paint } from "../shared/output/output.ts";
import { formatTable } from "../shared/output/table.ts";

export type View = "both" | "paths" | "clients";

export interface Layout {
  readonly view: View;
  /** The most lines that the text may have. */
  readonly lines: number;
}

const rateHeading = ["REQ/S", "READS/S", "WRITES/S", "BYTES/S", "EVENTS/S", "ERRORS/S"];

export function formatLoad(load: Load, paint: Paint, { view, lines }: Layout): string[] {
  const head = [
    ...formatTotals(load),
    ...load.unknown.map((gap) => paint("warning", `Unknown: ${escapeLine(gap)}`)),
  ];
  const shows = { paths: view !== "clients", clients: view !== "paths" };
  // A table has an empty line and a heading. One table gets the rows that the other does not need.
  const room = Math.max(0, lines - head.length - (view === "both" ? 4 : 2));
  const forClients = shows.clients ? Math.min(load.clients.length, Math.floor(room / 2)) : 0;
  const paths = shows.paths ? load.paths.slice(0, room - forClients) : [];
  const clients = load.clients.slice(0, room - paths.length);
  const table = (heading: string[], rows: string[][]): string[] => {
    const [first = "", ...rest] = formatTable(heading, rows);
    return ["", paint("strong", first), ...rest];
  };
  const pathRows = paths.map((row) => [...formatRates(row), escapeLine(row.path)]);
  const clientRows = clients.map((row) => [
    ...formatRates(row),
    ...[row.address, row.session].map(escapeLine),
    orDash(row.watches, formatCount),
    escapeLine(row.server),
  ]);
  const clientHeading = [...rateHeading, "CLIENT", "SESSION", "WATCHES", "SERVER"];
  return [
    ...head,
    ...(shows.paths ? table([...rateHeading, "PATH"], pathRows) : []),
    ...(shows.clients ? table(clientHeading, clientRows) : []),
  ];
}

function formatTotals(load: Load): string[] {
  const { servers, serving, leader, total, writeMeanMs, syncMeanMs, outstanding } = load;
  const [requests, reads, writes, bytes, events, errors] = formatRates(total);
  const state = [
    `${serving} of ${servers} serving`,
    ...(leader === null ? [] : [`leader ${leader}`]),
    `write ${orDash(writeMeanMs, formatDuration)}`,
    `fsync ${orDash(syncMeanMs, formatDuration)}`,
    `outstanding ${formatCount(outstanding)}`,
  ];
  const rates = [
    total.reads === null ? `${requests} requests` : `${reads} reads, ${writes} writes`,
    ...(total.events === null ? [] : [`${events} watch events, ${bytes}`]),
    ...((total.errors ?? 0) > 0 ? [`errors: ${errors}`] : []),
  ];
  return [state.join("   "), `Per second: ${rates.join(", ")}${load.sampled ? " (sampled)" : ""}`];
}

function formatRates(rates: Rates) {
  const { requests, reads, writes, bytes, events } = rates;
  const count = (rate: number | null): string => orDash(rate, formatCount);
  const size = orDash(bytes, formatBytes);
  return [
    count(requests),
    count(reads),
    count(writes),
    size,
    count(events),
    escapeLine(formatErrors(rates)),
  ] as const;
}
