/** A small Java runtime for images with Apache ZooKeeper. */
import { join } from "node:path";
import { runCommand } from "../processes/run-command.ts";
import { cachedPath, installOnce } from "./cache.ts";

const MODULES =
  "java.desktop,java.logging,java.naming,java.security.jgss,java.security.sasl,java.sql," +
  "jdk.management,jdk.unsupported";

/** Returns its folder. */
export async function installJavaRuntime(): Promise<string> {
  await installOnce("java-runtime", async (folder) => {
    const args = ["--add-modules", MODULES, "--output", join(folder, "java")];
    await runCommand("jlink", args);
  });
  return join(cachedPath("java-runtime"), "java");
}
