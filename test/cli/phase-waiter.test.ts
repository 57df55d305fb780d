import { expect, test } from "vitest";
import { PhaseWaiter } from "../../src/cli/kubectl/phase-waiter.ts";

test("the timeout does not count an untimed phase", async () => {
  const wait = (untimed: string[]) => {
    let nowMs = 0;
    const ignore = (): void => undefined;
    const deps = {
      clock: { monotonicMs: () => (nowMs += 7_200_000) },
      onStopSignal: ignore,
      stdout: { on: ignore },
    };
    const output = { remark: ignore, progress: { show: ignore } };
    const phases = ["Preparing"];
    const read = () => Promise.resolve({ phase: phases.pop() ?? "Complete", message: "" });
    const waiter = new PhaseWaiter({ timeout: "1h" }, deps as never, output as never, untimed);
    return waiter.untilOutcome(read, ["Complete"]);
  };
  await expect(wait([])).rejects.toMatchObject({ code: "timedOut" });
  expect(await wait(["Preparing"])).toMatchObject({ phase: "Complete" });
});
