/** Formats the events that the `events` admin command returns. No I/O. */
import * as v from "valibot";
import { countOf, formatDuration } from "../../base/index.ts";
import { describeProblem, problemOfCause } from "../../diagnose/index.ts";
import type { Tone } from "../api/overview.ts";

export type EventText = readonly [tone: Tone, text: string];

const ids = v.array(v.number());
const keys = v.array(v.string());

const serverEvent = v.variant("kind", [
  v.object({ kind: v.literal("started") }),
  v.object({ kind: v.literal("stood_still"), ms: v.number() }),
  v.object({
    kind: v.literal("looking"),
    hand_over: v.boolean(),
    leader_id: v.number(),
    reason: v.string(),
    stood_still: v.boolean(),
  }),
  v.object({
    kind: v.literal("serving"),
    role: v.string(),
    leader_id: v.number(),
    epoch: v.number(),
  }),
  v.object({
    kind: v.literal("learner_lost"),
    learner_id: v.number(),
    cause: v.string(),
    stood_still: v.boolean(),
  }),
  v.object({ kind: v.picklist(["problem", "problem_over"]), code: v.string() }),
  v.object({ kind: v.picklist(["sessions_expired", "slow_syncs"]), count: v.number() }),
  v.object({ kind: v.literal("settings"), applied: keys, awaiting_restart: keys }),
  v.object({ kind: v.literal("members"), voters: ids, observers: ids }),
]);

const causes = new Map([
  ["closed", "connection closed"],
  ["silent", "timed out"],
  ["overfull", "it reads too slowly"],
  ["replaced", "it reconnected"],
]);

/**
 * Returns null for a kind that only a later version knows.
 *
 * @param id - the server that reports the event; null if it is standalone.
 */
export function formatEvent(reported: unknown, id: number | null): EventText | null {
  const { success, output: event } = v.safeParse(serverEvent, reported);
  if (!success) return null;
  const who = id === null ? "The server" : `Server ${id}`;
  switch (event.kind) {
    case "started":
      return ["plain", `${who} started`];
    case "stood_still":
      return ["bad", `${who} stalled for about ${formatDuration(event.ms)}`];
    case "looking":
      if (event.hand_over) return ["plain", "Leadership transfer started"];
      return [
        "warn",
        `${who} ${id === null ? "stopped serving" : "started an election"}` +
          electionCause(event, id),
      ];
    case "serving":
      if (id === null) return ["good", `${who} is serving`];
      if (event.role === "leader") return ["good", `${who} is leader in epoch ${event.epoch}`];
      return [
        "plain",
        `${who} ${event.role === "observer" ? "observes" : "follows"} server ${event.leader_id}`,
      ];
    case "learner_lost": {
      const cause = event.stood_still
        ? `${who.toLowerCase()} itself stalled`
        : (causes.get(event.cause) ?? event.cause);
      return ["warn", `${who} lost server ${event.learner_id}: ${cause}`];
    }
    case "problem":
      return ["bad", `${who}: ${describeProblem(problemOfCause(event.code))}`];
    case "problem_over":
      return ["good", `${who}: '${describeProblem(problemOfCause(event.code))}' resolved`];
    case "sessions_expired":
      return ["warn", `${countOf(event.count, "session")} expired`];
    case "slow_syncs":
      return ["warn", `${who}: ${countOf(event.count, "slow fsync")}`];
    case "settings": {
      const waiting = event.awaiting_restart.map((key) => `${key} (after a restart)`);
      const changed = [...event.applied, ...waiting].join(", ") || "no restart pending";
      return ["plain", `${who} has new settings: ${changed}`];
    }
    case "members":
      return formatMembership(event.voters, event.observers);
  }
}

/** Returns the cause of an election. A stalled server cannot tell whether others failed. */
function electionCause(
  event: v.InferOutput<typeof serverEvent> & { kind: "looking" },
  id: number | null,
): string {
  if (event.stood_still) return ": it stalled";
  if (event.reason === "") return "";
  const reason = event.reason.charAt(0).toLowerCase() + event.reason.slice(1);
  const hasFollowed = id !== null && event.leader_id !== id;
  return hasFollowed ? `: ${reason} (it followed server ${event.leader_id})` : `: ${reason}`;
}

export function formatMembership(
  voters: readonly number[],
  observers: readonly number[],
): EventText {
  const others = observers.length === 0 ? "" : `; observers ${observers.join(", ")}`;
  return ["plain", `Membership changed: voters ${voters.join(", ")}${others}`];
}
