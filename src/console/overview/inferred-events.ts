/** Infers events from the differences between two polls. No I/O. */
import { describeProblem } from "../../diagnose/index.ts";
import type { MemberStatus, Problem, Status } from "../../diagnose/index.ts";
import { formatMembership, type EventText } from "./server-events.ts";

/** The problems of a member that gives no response. */
const unreachableProblems: ReadonlySet<Problem | null | undefined> = new Set<Problem>([
  "connectionRefused",
  "silent",
  "unreachable",
  "unknownHost",
  "tlsFailed",
  "closed",
  "badAnswer",
  "recovering",
]);

export function titleOf({ id, name }: Pick<MemberStatus, "id" | "name">): string {
  return id === null ? name : `Server ${id}`;
}

/** @param selfReporting - the names of members that reported their own events in this poll. */
export function* compareProbes(
  before: Status,
  now: Status,
  selfReporting: ReadonlySet<string>,
): Generator<EventText> {
  const was = describeMembership(before);
  const is = describeMembership(now);
  if (selfReporting.size === 0 && was !== null && is !== null && was[1] !== is[1]) yield is;
  for (const member of now.members) {
    // Members without a client port may have the same name.
    const named = before.members.filter(({ name }) => name === member.name);
    const earlier = named.find(({ id }) => id === member.id) ?? named[0];
    if (earlier !== undefined)
      yield* compareMember(earlier, member, selfReporting.has(member.name));
  }
  if (now.state === before.state) return;
  const tone = ({ well: "good", degraded: "warn", down: "bad", unknown: "warn" } as const)[
    now.state
  ];
  yield [tone, `The ensemble ${now.reason}`];
}

function* compareMember(
  was: MemberStatus,
  is: MemberStatus,
  isReporting: boolean,
): Generator<EventText> {
  const who = titleOf(is);
  // Under load, a member falls behind and catches up all the time.
  const [had, has] = [was, is].map(({ problem }) => (problem === "behind" ? null : problem));
  if (unreachableProblems.has(had) && !unreachableProblems.has(has))
    yield ["good", `${who} is back`];
  if (has && has !== had && !isReporting) yield ["bad", `${who}: ${describeProblem(has)}`];
  if (isReporting || is.role === null) return;
  // A new epoch reveals an election between the polls.
  const isElected = is.role === "leader" && epochOf(was) !== epochOf(is);
  if (is.role === was.role && !isElected) return;
  yield [is.role === "leader" ? "good" : "plain", `${who} is ${is.role}`];
}

function epochOf({ zxid }: MemberStatus): bigint {
  return (zxid ?? 0n) >> 32n;
}

/** Returns null while the list of members is unknown. */
function describeMembership({ members }: Status): EventText | null {
  if (members.some(({ id }) => id === null)) return null;
  const listed = members.filter(({ problem }) => problem !== "notMember");
  const idsOf = (votes: boolean) =>
    listed.flatMap((it) => (it.votes === votes ? (it.id ?? []) : []));
  return formatMembership(idsOf(true), idsOf(false));
}
