/** Tells the user where the result of an import or a copy differs from its source. */
import { countOf } from "../base/index.ts";
import type { ImportPlan } from "./plan-import.ts";
import { describeExposed } from "./rules/index.ts";

/** @param howToOpen continues "To apply the source's open ACLs, ". */
export function* describeCaveats(plan: ImportPlan, howToOpen: string): Generator<string> {
  const { usedUp, keptAcls, imposedAcls } = plan;
  for (const path of usedUp) {
    const again = "new sequential children get lower numbers than the old ones";
    yield `the counter of '${path}' was exhausted and restarts: ${again}`;
  }
  if (keptAcls > 0) {
    const kept = `keeping the current or inherited ACL of ${countOf(keptAcls, "znode")}`;
    const advice = `To apply the source's open ACLs, ${howToOpen}`;
    yield `${kept} that ensemble.acl.inherit protects. ${advice}`;
  }
  if (imposedAcls > 0) {
    yield `the tenant's ACL replaces the source's on ${countOf(imposedAcls, "znode")}`;
  }
  yield* plan.warnings;
  for (const path of plan.exposed()) yield describeExposed(path);
}
