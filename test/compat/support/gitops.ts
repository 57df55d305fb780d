import { cachedPath } from "../../support/installs/cache.ts";
import { runCommand } from "../../support/processes/run-command.ts";

/** Compiles the program that runs Argo CD's Lua and Flux's kstatus. Returns its path. */
export async function compileGitOps(): Promise<string> {
  const program = cachedPath("gitops");
  const flags = ["-trimpath", "-gcflags=all=-N -l -dwarf=false", "-o", program];
  await runCommand("go", ["build", ...flags, "./cmd/gitops"], {
    cwd: "test/cluster/kubernetes/go",
    env: { CGO_ENABLED: "0" },
    timeoutMs: 20 * 60_000,
  });
  return program;
}
