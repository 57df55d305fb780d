/** Finds wall clocks that differ between the servers, or that jump. */
import { formatDuration } from "../../../base/index.ts";
import { LIMITS } from "../../../health/index.ts";
import { eachServer, gap, given, warning, type Check, type Outcome } from "../check.ts";
import { UnavailableFact, type ClockOffset, type ServerFacts } from "../facts.ts";

const FIX = "Run chrony or another NTP client, with the same time source on all machines";
const TOO_SLOW = new UnavailableFact(
  "the response was too slow to compare clocks",
  "run the doctor again",
);

export const clocks: Check = {
  name: "clocks",
  passMessage: "the clocks are within a second of each other, and do not jump",
  run: (facts) =>
    eachServer(facts, (server) => [
      ...(facts.servers.length > 1
        ? given(server, server.clock, (clock) => compare(server, clock, facts.servers))
        : []),
      ...given(server, server.clockJumpMs, (jumpMs) => {
        const jump = `${jumpMs < 0 ? "back" : "forward"} by ${formatDuration(Math.abs(jumpMs))}`;
        const problem = `The clock has jumped ${jump} in the last hour`;
        return Math.abs(jumpMs) > LIMITS.clockMs ? [warning(server, problem, FIX)] : [];
      }),
    ]),
};

/** Compares a clock with the median, so that the outlier is reported. */
function compare(server: ServerFacts, own: ClockOffset, all: readonly ServerFacts[]): Outcome[] {
  const known = all
    .flatMap(({ name, clock }) => (clock instanceof UnavailableFact ? [] : { name, ...clock }))
    .sort((left, right) => left.minMs + left.maxMs - right.minMs - right.maxMs);
  const middle = known[Math.floor((known.length - 1) / 2)]!;
  const earliest = known[0]!;
  const isApart = (one: ClockOffset, other: ClockOffset): boolean =>
    Math.abs(distance(one, other)) > LIMITS.clockMs;
  // Two clocks may be apart though both are close to the middle.
  const other = known.some((one) => isApart(one, middle)) ? middle : earliest;
  if (!isApart(own, other)) {
    return own.maxMs - own.minMs > LIMITS.clockMs ? [gap(server, TOO_SLOW)] : [];
  }
  const aheadMs = distance(own, other);
  const by = `${formatDuration(Math.abs(aheadMs))} ${aheadMs > 0 ? "ahead of" : "behind"}`;
  return [warning(server, `The clock is ${by} that of ${other.name}`, FIX)];
}

/** Returns the least by which `one` is ahead of `other`; negative if it is behind. */
function distance(one: ClockOffset, other: ClockOffset): number {
  return Math.max(0, one.minMs - other.maxMs) + Math.min(0, one.maxMs - other.minMs);
}
