/** Programs of the cluster, which a test can stop from answering. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { freezeProcess } from "../../support/freeze-process.ts";
import { CLUSTER_HOME } from "./kubectl.ts";

/** Runs `action` while DNS lookups get no answer. */
export function withoutDns(action: () => Promise<unknown>): Promise<void> {
  return without("coredns", action);
}

/** Runs `action` while claims get no new volumes. */
export function withoutNewVolumes(action: () => Promise<unknown>): Promise<void> {
  return without("local-provisioner", action);
}

async function without(program: string, action: () => Promise<unknown>): Promise<void> {
  const pid = Number(await readFile(join(CLUSTER_HOME, "run/pid", program), "utf8"));
  await freezeProcess(pid);
  try {
    await action();
  } finally {
    process.kill(pid, "SIGCONT");
  }
}
