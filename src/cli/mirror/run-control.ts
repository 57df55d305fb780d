/** Runs `ensemble mirror status`, `stop` and `resume`. They need only the target. */
import { StoredState, readReport, stopMirror } from "../../subtree/mirror/index.ts";
import { Output } from "../shared/output/output.ts";
import { describeReport } from "./describe-mirror.ts";
import type { MirrorDeps, TargetFlags } from "./mirror-flags.ts";
import { readEndpoint } from "./read-endpoint.ts";

export async function runControl(
  command: "status" | "stop" | "resume",
  target: string,
  flags: TargetFlags,
  deps: MirrorDeps,
): Promise<void> {
  const output = new Output(flags, deps);
  const { root, connect } = readEndpoint("target", target, flags, deps.env);
  const client = await connect();
  try {
    const state = await StoredState.open({ client, root });
    if (command === "status") {
      output.result(await readReport(state, deps.clock), describeReport);
    } else {
      const remark = () => output.remark("No process confirmed the stop; checking all ACLs");
      await (command === "stop"
        ? stopMirror({ client, root }, state, remark)
        : state.setStopped(false));
      const event = command === "stop" ? "stopped" : "resumed";
      output.result({ event, root }, () => [`The mirror into '${root}' is ${event}`]);
    }
  } finally {
    await client.close();
  }
}
