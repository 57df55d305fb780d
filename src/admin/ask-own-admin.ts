/** Runs the admin commands that only Ensemble has. */
import { formatAddress } from "../base/index.ts";
import { adminOf, askCommand, readAnswer, type AdminOptions } from "./ask-admin.ts";
import type { AdminName, AdminAnswer } from "./commands.ts";
import { failure, type Answer, type Member } from "./member.ts";
import type { ServerReport } from "./parse-words.ts";

/** Options for mutating commands. A leadership transfer times out after 5 s. */
export const MUTATION_OPTIONS = { method: "POST", timeoutMs: 15_000 } as const;

/** Runs a command whose answer has `server_id`. A failure names the port, and what to check. */
export async function askOwnAdmin<Name extends AdminName>(
  member: Member,
  report: ServerReport,
  name: Name,
  options: AdminOptions,
): Promise<Answer<AdminAnswer<Name>>> {
  const admin = adminOf(member, report, options);
  if (admin === null) return failure("unreachable", "the admin server is disabled");
  const answer = await askCommand(admin, name, options);
  const port = `the admin port ${formatAddress(admin)}`;
  if (!answer.ok) {
    const advice =
      answer.code === "connectionRefused"
        ? "; run this on its machine, or see admin.serverAddress"
        : "";
    return failure(answer.code, `cannot query ${port} (${answer.message})${advice}`);
  }
  // Behind a tunnel or a container's port, the reported number may lead to another server.
  if (answer.value["server_id"] !== (report.id ?? 0)) {
    return failure("badAnswer", `${port} belongs to another server`);
  }
  return readAnswer(name, answer.value, report);
}
