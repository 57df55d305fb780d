/** `blame`: runs `ensemble blame` for a node of the shell's tree. */
import { pathProblem } from "../../../wire/index.ts";
import { wordAt, usageError, type ShellCommand } from "../shell-command.ts";

const DELETIONS_MAX = 3;

export const blame: ShellCommand = {
  name: "blame",
  words: ["archive", "path"],
  isStrict: true,
  run: async (context, args) => {
    const { client, session, deps, isJson, setExitCode } = context;
    const own = session.resolve(wordAt(args, 1), "/");
    const problem = pathProblem(own);
    if (problem !== undefined) throw usageError(blame, `the path is not valid: ${problem}`);
    // An archive has the paths of the whole ensemble.
    const path = own === "/" ? client.chroot || "/" : client.chroot + own;
    const { runBlame } = await import("../../blame/run.ts");
    const flags = { limit: DELETIONS_MAX, json: isJson };
    await runBlame(wordAt(args, 0), path, flags, { ...deps, setExitCode });
  },
};
