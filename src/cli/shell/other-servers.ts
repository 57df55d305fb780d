/** The flag `--to`: the second path of a command is in another ensemble. */
import { ZkError, type EnsembleClient } from "../../client/index.ts";
import { nameMissingParent } from "./missing-parents.ts";
import type { ShellArguments, ShellFlag } from "./shell-command.ts";
import type { ShellContext } from "./shell-context.ts";

export const toFlag: ShellFlag = {
  name: "--to",
  value: "servers",
  text: "target servers; uses the shell's TLS and authentication options",
};

/** Runs `work` with a client of the servers that `--to` names, or else with the shell's client. */
export async function withTarget<Result>(
  context: ShellContext,
  { flags }: ShellArguments,
  work: (client: EnsembleClient) => Promise<Result>,
): Promise<Result> {
  const servers = flags.get(toFlag.name);
  if (servers === undefined) return work(context.client);
  const client = await context.session.openExtraSession(servers);
  try {
    return await work(client);
  } catch (caught) {
    const error = await nameMissingParent(client, caught);
    if (!(error instanceof ZkError)) throw error;
    throw new ZkError(error.code, `${error.message} (on ${servers})`, { path: error.path });
  } finally {
    await client.close();
  }
}
