/**
 * The admin command `POST shed_connections` of ZooKeeper's master. It closes a share of the
 * connections, so that their clients move to other servers. Here they lose no answer, and the share
 * is exact.
 */
import { randomInt } from "node:crypto";
import * as v from "valibot";
import { mapInSteps } from "../../../base/index.ts";
import type { AdminCommand, CommandContext, CommandResult } from "./admin-command.ts";

export const shedCommands: readonly AdminCommand[] = [
  {
    names: ["shed_connections", "shed"],
    method: "POST",
    isStatusTrusted: true,
    run: shed,
  },
];

const requestSchema = v.pipe(
  v.string(),
  v.parseJson(),
  // A field such as `dry_run` must not be ignored.
  v.strictObject({
    percentage: v.pipe(v.number(), v.integer(), v.minValue(0), v.maxValue(100)),
    keep_local_sessions: v.optional(v.boolean(), false),
  }),
);

const EXPECTED =
  'Expected a JSON body such as {"percentage": 25}, with a whole number from 0 to 100';

async function shed({ facts, body }: CommandContext): Promise<CommandResult<"shed_connections">> {
  const parsed = v.safeParse(requestSchema, await body);
  if (!parsed.success) {
    return { statusCode: 400, data: { error: describeField(v.getDotPath(parsed.issues[0])) } };
  }
  const { percentage, keep_local_sessions: keepsLocal } = parsed.output;
  const { connections, closer } = facts.clients;
  const open = [...connections].filter(
    (one) => closer.isOpen(one) && (one.canResume || !keepsLocal),
  );
  const count = Math.round((open.length * percentage) / 100);
  let left = count;
  const chosen = open.filter((_, at) => randomInt(open.length - at) < left && left-- > 0);
  facts.shedAtMs = facts.clock.monotonicMs();
  await Promise.all(await facts.steps.run(mapInSteps(chosen, (one) => closer.close([one]))));
  return { data: { connections_shed: count, percentage_requested: percentage } };
}

function describeField(field: string | null): string {
  if (field === null || field === "percentage") return EXPECTED;
  if (field === "keep_local_sessions") return `${field}: expected true or false`;
  return `Unknown field '${field}': expected percentage or keep_local_sessions`;
}
