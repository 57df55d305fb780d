/** `ensemble elect`: runs a command while this process leads, or prints who leads. */
import { Election, type Candidate } from "../../recipes/index.ts";
import { ExitCode } from "../exit-code.ts";
import { refuseCommand } from "./check-call.ts";
import { electionContest, showId } from "./contests.ts";
import type { ElectFlags, ScriptCall, ScriptDeps } from "./script-deps.ts";
import { ScriptRun } from "./script-run.ts";

const layouts = {
  curator: "leaderLatch",
  "curator-selector": "leaderSelector",
  kazoo: "kazoo",
} as const;

export async function runElect(call: ScriptCall<ElectFlags>, deps: ScriptDeps): Promise<void> {
  const { path, flags } = call;
  if (flags.observe === true) refuseCommand(call, "--observe");
  if (flags.status === true) refuseCommand(call, "--status");
  await ScriptRun.execute(call, deps, async (run) => {
    const election = new Election(run.client, path, { id: run.id, layout: layouts[flags.layout] });
    if (flags.observe === true) return observe(run, election, path);
    if (flags.status !== true) return run.use(await run.acquire(electionContest(election)));
    const leader = await run.ask((signal) => election.leader({ signal }));
    printLeader(run, path, leader);
    return leader === null ? ExitCode.refused : ExitCode.ok;
  });
}

/** Prints each leader until a signal. */
async function observe(run: ScriptRun, election: Election, path: string): Promise<number> {
  const unsubscribe = run.client.onState((state) => {
    if (state === "disconnected") run.output.remark("Disconnected: the last line may be stale");
    if (state === "connected") run.output.remark("Reconnected");
  });
  try {
    for await (const leader of election.leaders({ signal: run.stop })) {
      printLeader(run, path, leader);
    }
  } catch (error) {
    if (!run.stop.aborted) throw error;
  } finally {
    unsubscribe();
  }
  return ExitCode.ok;
}

function printLeader({ output }: ScriptRun, path: string, first: Candidate | null): void {
  const leader = first && { id: first.id, token: String(first.token) };
  output.result({ path, leader }, () => [leader === null ? "(nobody)" : showId(leader.id)]);
}
