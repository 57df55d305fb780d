/**
 * The admin commands `samples` and `events`: the recent past of this server, also while it does
 * not serve. ZooKeeper has neither.
 */
import { SAMPLE_SECONDS_MAX } from "../../history/index.ts";
import { refuseParameter } from "./admin-command.ts";
import type { AdminCommand, CommandContext, CommandResult } from "./admin-command.ts";

export const historyCommands: readonly AdminCommand[] = [
  { names: ["samples"], needsServer: false, run: samples },
  { names: ["events"], needsServer: false, run: events },
];

function samples({ facts, parameters }: CommandContext): CommandResult<"samples"> {
  const text = parameters.get("seconds") ?? String(SAMPLE_SECONDS_MAX);
  const seconds = wholeNumberOf(text);
  if (seconds === null || seconds < 1 || seconds > SAMPLE_SECONDS_MAX) {
    return refuseParameter("seconds", `a whole number from 1 to ${SAMPLE_SECONDS_MAX}`, text);
  }
  const from = Math.floor(facts.clock.wallMs() / 1000) - seconds;
  const lists = facts.samples.read(from, seconds);
  return { data: { server_id: facts.reportedId, from_ms: from * 1000, step_ms: 1000, ...lists } };
}

function events({ facts, parameters }: CommandContext): CommandResult<"events"> {
  const text = parameters.get("after") ?? "0";
  const after = wholeNumberOf(text);
  if (after === null) return refuseParameter("after", "the id of an event, or 0 for all", text);
  return {
    data: {
      server_id: facts.reportedId,
      started_ms: facts.events.startedMs,
      now_ms: Math.floor(facts.clock.wallMs()),
      last: facts.events.lastId,
      events: facts.events.after(after),
    },
  };
}

function wholeNumberOf(text: string): number | null {
  return /^\d{1,15}$/u.test(text) ? Number(text) : null;
}
