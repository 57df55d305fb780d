/** Compiles etcd and its load generator from the Go module in `go/`, into the cache folder. */
import { createHash } from "node:crypto";
import { readFileSync, readdirSync } from "node:fs";
import path from "node:path";
import { cachedPath, installOnce } from "../../test/support/installs/cache.ts";
import { requireTools } from "../../test/support/installs/missing-tools.ts";
import { runCommand } from "../../test/support/processes/run-command.ts";

const MODULE = path.join(import.meta.dirname, "go");
const BUILD_MS_MAX = 20 * 60_000;

export interface Etcd {
  readonly version: string;
  /** Paths of the two programs. */
  readonly server: string;
  readonly load: string;
}

/** @throws MissingToolError if the programs are not in the cache, and Go is missing. */
export async function installEtcd(): Promise<Etcd> {
  const folder = await installOnce(`etcd-bench-${hashSources()}`, async (building) => {
    requireTools("compile etcd", ["go"]);
    console.log("Compiling etcd, which takes some minutes the first time");
    await runCommand("go", ["build", "-buildvcs=false", "-o", building, "./..."], {
      cwd: MODULE,
      env: { GOMODCACHE: cachedPath("go-modules"), GOFLAGS: "-modcacherw", CGO_ENABLED: "0" },
      timeoutMs: BUILD_MS_MAX,
    });
  });
  const server = path.join(folder, "server");
  const { stdout } = await runCommand(server, ["--version"]);
  return { version: /\d\S+/.exec(stdout)?.[0] ?? "", server, load: path.join(folder, "load") };
}

function hashSources(): string {
  const hash = createHash("sha256");
  for (const name of readdirSync(MODULE, { recursive: true, encoding: "utf8" }).sort()) {
    if (/\.(go|mod)$/.test(name)) hash.update(readFileSync(path.join(MODULE, name)));
  }
  return hash.digest("hex").slice(0, 12);
}
