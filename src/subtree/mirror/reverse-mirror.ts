/** Two mirrors in opposite directions would bring back the znodes that either side deletes. */
import { hasCode } from "../../client/index.ts";
import { childrenOf } from "../../recipes/index.ts";
import { overlap } from "../subtree-format.ts";
import { MirrorError } from "./mirror-error.ts";
import type { Side, Sides } from "./mirror-options.ts";
import type { MirrorStatus } from "./mirror-status.ts";
import { hasLandmark } from "./origin.ts";
import { STATES_PATH } from "./state-format.ts";
import { StoredState, targetOf } from "./stored-state.ts";

/**
 * Of two mirrors that start together, one sees the other only if both call this with their lock.
 * A state that cannot be read only causes a warning, because its mirror may be part of a chain.
 *
 * @throws MirrorError `usage` if an active mirror without filters copies in the other direction.
 */
export async function refuseReverseMirror(sides: Sides, status: MirrorStatus): Promise<void> {
  const { source, target } = sides;
  const { client } = source;
  try {
    await client.sync();
    for (const name of await childrenOf(client, STATES_PATH, {})) {
      const root = targetOf(name);
      if (root === null || !overlap(root, source.root)) continue;
      const answer = await isCopying(target, { client, root });
      if (answer === "unknown") status.warn("noReverseCheck", `${STATES_PATH}/${name}`);
      if (answer !== "yes") continue;
      throw new MirrorError(
        "usage",
        `Cannot mirror '${source.root}': another mirror copies the target into '${root}' there, ` +
          "and together they would bring deleted znodes back.\n" +
          "Stop that one with 'ensemble mirror stop', or give each direction its own subtree",
      );
    }
  } catch (error) {
    // Reading the states is no requirement for a source.
    if (!hasCode(error, "noAuth")) throw error;
    status.warn("noReverseCheck", STATES_PATH);
  }
}

async function isCopying(from: Side, to: Side): Promise<"yes" | "no" | "unknown"> {
  try {
    const state = await StoredState.open(to);
    const [origin, stop, holders] = await Promise.all([
      state.read("origin"),
      state.read("switch"),
      childrenOf(to.client, state.pathOf("lock"), {}),
    ]);
    if (holders.length === 0 || stop.value.isStopped || !origin.value.isWhole) return "no";
    if (!overlap(origin.value.root, from.root)) return "no";
    return (await hasLandmark(from.client, origin.value)) ? "yes" : "no";
  } catch (error) {
    if (!(error instanceof MirrorError) && !hasCode(error, "noAuth", "noNode")) throw error;
    // The state may just have been deleted.
    return (await StoredState.exists(to)) ? "unknown" : "no";
  }
}
