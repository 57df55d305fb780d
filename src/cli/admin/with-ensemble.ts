/** Lets a command query and modify an ensemble through its admin ports. */
import { ActionError, AdminContext, reachServers, type Server } from "../../admin/actions/index.ts";
import type { ActionScope } from "../../admin/actions/index.ts";
import { EnsembleError, type ErrorKind } from "../../base/index.ts";
import { escapeLine } from "../../system/index.ts";
import { accessOf } from "../shared/access/connect.ts";
import { loginName } from "../shared/access/login-name.ts";
import { targetByFlags, type MemberFlags } from "../shared/access/member-flags.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import type { OutputFlags } from "../shared/output/output.ts";

export interface AdminFlags extends MemberFlags, OutputFlags {}

const KINDS: Readonly<Record<ActionError["code"], ErrorKind>> = {
  badInput: "usage",
  notAllowed: "notAllowed",
  notFound: "noNode",
  conflict: "conditionNotMet",
  notServing: "notServing",
  failed: "refused",
};

/** @throws EnsembleError, with `notServing` if no server serves. */
export async function withEnsemble<Result>(
  flags: AdminFlags,
  deps: CommandDeps,
  work: (scope: ActionScope, serving: readonly Server[]) => Promise<Result>,
): Promise<Result> {
  const ensemble = new AdminContext({
    program: "command",
    target: targetByFlags(flags, deps),
    clock: deps.clock,
    adminLogins: () => accessOf(flags, deps.env),
  });
  const { servers, lacks } = await reachServers(ensemble);
  const serving = servers.filter(({ isServing }) => isServing);
  if (serving.length === 0) {
    const lines = lacks.map(([name, reason]) => escapeLine(`  ${name}: ${reason}`));
    const first = "No reachable server is serving; 'status' shows the next step";
    throw new EnsembleError("notServing", [first, ...lines].join("\n"));
  }
  try {
    return await work({ ensemble, caller: { name: loginName() } }, serving);
  } catch (cause) {
    if (!(cause instanceof ActionError)) throw cause;
    throw new EnsembleError(KINDS[cause.code], escapeLine(cause.message), { cause });
  }
}
