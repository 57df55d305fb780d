/** Runs admin commands that need an administrator, with the program's credentials. */
import { formatAddress } from "../../base/index.ts";
import { askAdmin, MUTATION_OPTIONS } from "../index.ts";
import type { AdminAddress, Failure, AdminName, AdminAnswer, AdminOptions } from "../index.ts";
import { ActionError, auditName, type ActionScope, type AdminContext } from "./admin-context.ts";

export const ZOOKEEPER_TRANSFER_UNSUPPORTED =
  "Apache ZooKeeper does not support leadership transfer. Restart the leader instead; clients " +
  "must then reconnect";

const ROOT_FIX =
  "Use --auth-file, --tls-cert or another access option. " +
  "Under 'ensemble up', pass --auth-file with superuser.auth in its data directory";

const codesByStatus: Readonly<Record<number, ActionError["code"]>> = {
  400: "badInput",
  404: "notFound",
  409: "conflict",
};

/**
 * Sends a change, such as `transfer_leadership`, to one member. The audit log gets the user's name.
 * @throws ActionError if the member refuses it, or does not answer.
 */
export async function postAdmin<Name extends AdminName>(
  { ensemble, caller }: ActionScope,
  admin: AdminAddress,
  command: Name,
  { parameters: given, body }: Pick<AdminOptions, "parameters" | "body">,
): Promise<AdminAnswer<Name>> {
  const parameters = { ...given, on_behalf_of: auditName(caller.name, ensemble.options.program) };
  const login = ensemble.rootLogin;
  const answer = await askAdmin(admin, command, { ...MUTATION_OPTIONS, parameters, body, login });
  if (answer.ok) return answer.value;
  if (answer.code === "notAllowed") {
    throw new ActionError("notAllowed", `${needsRoot(ensemble)}. Tried ${answer.message}`);
  }
  throw explainFailure(answer, admin);
}

/** Returns the reason for a refusal of the admin server, with the fix. */
export function needsRoot({ options }: AdminContext): string {
  const { program = "console", rootFix = ROOT_FIX } = options;
  return `The ${program} must log in as an administrator for this. ${rootFix}`;
}

function explainFailure(failure: Failure, admin: AdminAddress): ActionError {
  const { code, message, status, reason } = failure;
  const server = `The admin server at ${formatAddress(admin)}`;
  if (code === "notServing") return new ActionError("notServing", "This server is not serving");
  // A leadership transfer failed. Nothing changed, unless there is now no leader.
  if (status === 503 && reason !== undefined) {
    return new ActionError(reason === "no-leader" ? "notServing" : "conflict", message);
  }
  if (status !== undefined) return new ActionError(codesByStatus[status] ?? "failed", message);
  if (code === "badAnswer") {
    return new ActionError("failed", `${server} cannot do this: ${message}`);
  }
  const mayHaveArrived = code === "silent" || code === "closed";
  const where =
    code === "connectionRefused"
      ? ". By default it listens on loopback: run this on its machine"
      : "";
  const hint = mayHaveArrived ? ". The change may have been applied: check first" : where;
  return new ActionError("notServing", `${server} is not responding: ${message}${hint}`);
}
