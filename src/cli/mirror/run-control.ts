/** Runs `ensemble mirror status`, `stop` and `resume`. They need only the target. */
import { StoredState, readReport } from "../../mirror/index.ts";
import { describeReport } from "./describe-mirror.ts";
import type { MirrorDeps, TargetFlags } from "./mirror-flags.ts";
import { readEnd } from "./read-end.ts";

export async function runControl(
  command: "status" | "stop" | "resume",
  target: string,
  flags: TargetFlags,
  { clock, env, print }: MirrorDeps,
): Promise<void> {
  const { root, connect } = readEnd("target", target, flags, env);
  const client = await connect();
  try {
    const state = await StoredState.open({ client, root });
    if (command === "status") {
      const report = await readReport(state, clock);
      print(flags.json === true ? JSON.stringify(report) : describeReport(report));
    } else {
      await state.setStopped(command === "stop");
      const event = command === "stop" ? "stopped" : "resumed";
      print(
        flags.json === true ? JSON.stringify({ event }) : `The mirror into '${root}' is ${event}`,
      );
    }
  } finally {
    await client.close();
  }
}
