/** ZooKeeper's source as Apache released it, from Debian's source package. Maven has only jars. */
import { globSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";
import { runCommand } from "../../support/processes/run-command.ts";

const timeoutMs = 300_000;

/** Fills `folder` with the source, without Debian's patches. APT gets lists of its own. */
export async function unpackZooKeeperSource(folder: string): Promise<void> {
  const cwd = path.join(folder, "apt");
  mkdirSync(path.join(cwd, "lists/partial"), { recursive: true });
  const apt = (...args: string[]) => runCommand("apt-get", args, { cwd, timeoutMs });
  const format = "deb-src $(REPO_URI) $(RELEASE) main";
  const { stdout } = await apt("indextargets", "--format", format, "Origin: Debian");
  if (stdout === "") throw new Error("APT has no lists of Debian: run apt-get update");
  writeFileSync(path.join(cwd, "sources.list"), stdout);
  const own = [
    `Dir::Etc::SourceList=${cwd}/sources.list`,
    "Dir::Etc::SourceParts=/dev/null",
    `Dir::State::Lists=${cwd}/lists`,
    `Dir::Cache=${cwd}`,
  ].flatMap((option) => ["-o", option]);
  await apt(...own, "update");
  await apt(...own, "source", "--download-only", "zookeeper");
  const archives = globSync(`${cwd}/*.orig.tar.{gz,xz}`);
  await runCommand("tar", ["--strip-components=1", "-xf", ...archives], { cwd: folder });
  rmSync(cwd, { recursive: true });
}
