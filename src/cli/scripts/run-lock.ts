/** `ensemble lock`: runs a command while this process holds a lock, or a permit of a semaphore. */
import { wrongValue } from "../../base/index.ts";
import { readCount } from "../shared/option-values.ts";
import { lockContest, semaphoreContest } from "./contests.ts";
import type { LockFlags, ScriptCall, ScriptDeps } from "./script-deps.ts";
import { ScriptRun } from "./script-run.ts";

export async function runLock(call: ScriptCall<LockFlags>, deps: ScriptDeps): Promise<void> {
  const { path, flags } = call;
  const holders = readCount("--holders", flags.holders);
  if (holders === 0) throw wrongValue("--holders", flags.holders, "at least 1");
  await ScriptRun.execute(call, deps, async (run) => {
    const options = { id: run.id, layout: flags.layout };
    const contest =
      holders === 1
        ? lockContest(run.client, path, options)
        : semaphoreContest(run.client, path, holders, options);
    return run.use(await run.acquire(contest));
  });
}
