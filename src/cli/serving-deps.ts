/** Derives the dependencies of the commands that run servers from those of the program. */
import type { MemberDeps } from "./member/command.ts";
import type { OperatorDeps } from "./operator/operator-options.ts";
import type { ProgramDeps } from "./program-deps.ts";
import type { ServerDeps } from "./server/command.ts";
import type { UpDeps } from "./up/up-options.ts";

export function withPrint(deps: ProgramDeps): ProgramDeps & Pick<ServerDeps, "print"> {
  return { ...deps, print: (line) => console.log(line) };
}

export function upDeps(deps: ProgramDeps): UpDeps {
  const { env, self } = deps;
  // The flags of a shell may be meant for a ZooKeeper on the same machine.
  const memberEnv = { ...env, SERVER_JVMFLAGS: undefined, JVMFLAGS: undefined };
  return {
    ...withPrint(deps),
    server: { command: [...self, "member"], env: memberEnv },
    consoleProgram: {
      command: [...self, "console", "--for-up"],
      env: { ...env, ENSEMBLE_SERVER: undefined },
    },
  };
}

export function serverDeps(deps: ProgramDeps): ServerDeps {
  return {
    ...withPrint(deps),
    checkEnvironment: async (config) => {
      const { checkEnvironment } = await import("../server/index.ts");
      return checkEnvironment(config, deps.clock);
    },
    checkSafety: async (config) => {
      const { checkSafety } = await import("../server/index.ts");
      return checkSafety(config, deps.clock);
    },
    readStoredRules: async (config) => {
      const { readStoredRules } = await import("../server/index.ts");
      return readStoredRules(config);
    },
    compareRunning: async (config) => {
      const { compareRunning } = await import("../diagnose/index.ts");
      return compareRunning(config);
    },
  };
}

export function memberDeps(deps: ProgramDeps): MemberDeps {
  return {
    ...deps,
    podName: deps.env["POD_NAME"] ?? null,
    podUid: deps.env["POD_UID"] ?? null,
    checkRestart: async (config) => {
      const { checkRestart } = await import("../server/index.ts");
      return checkRestart(config, deps.clock);
    },
  };
}

export function operatorDeps(deps: ProgramDeps): OperatorDeps {
  return {
    ...deps,
    host: deps.env["POD_NAME"] ?? deps.host,
    podNamespace: deps.env["POD_NAMESPACE"] ?? null,
  };
}
