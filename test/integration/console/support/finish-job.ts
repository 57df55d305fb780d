/** Reads the result of a call that reports its progress. */
import type { Step } from "../../../../src/console/api/backups.ts";

export async function finish<Done>(call: Promise<Step<Done>>): Promise<Done> {
  const last = await call;
  if ("done" in last) return last.done;
  throw new Error(`The job has ended at '${last.progress.doing}'`);
}
