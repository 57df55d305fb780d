/** `ensemble console --kubernetes`: the console that the operator's chart runs. */
import { ClusterAuthorizer } from "../../console/kubernetes/index.ts";
import { Cluster } from "../../kube/user/index.ts";
import type { ConsoleDeps, ConsoleFlags } from "./console-options.ts";
import { deniedByFlags, serveConsole } from "./serve-console.ts";

export async function runClusterConsole(flags: ConsoleFlags, deps: ConsoleDeps): Promise<void> {
  const { namespace: namespaces = [] } = flags;
  const cluster = Cluster.open({}, deps.env);
  const lacks = deniedByFlags(flags);
  const gate = new ClusterAuthorizer({ cluster, namespaces, lacks, clock: deps.clock });
  const logger = await deps.createLogger({ file: null, level: "info" });
  const onListening = ({ href }: URL): void => void deps.stdout.write(`Console: ${href}\n`);
  try {
    await serveConsole({ gate, logger, onListening }, flags, deps);
  } finally {
    await gate.release();
  }
}
