/** Runs `ensemble operator` from its start to its graceful shutdown. */
import { startOperator } from "../../operator/index.ts";
import type { OperatorDeps, OperatorFlags } from "./operator-options.ts";

/** Resolves after a requested stop; rejects when the operator cannot continue. */
export async function runOperator(flags: OperatorFlags, deps: OperatorDeps): Promise<void> {
  const stopWanted = new Promise<void>((resolve) => deps.onStopSignal(resolve));
  const logger = await deps.createLogger({ file: null, level: flags.logLevel });
  const { namespace: namespaces, ...cluster } = flags;
  const [firstNamespace = "default"] = namespaces;
  const leaseNamespace = flags.leaseNamespace ?? deps.podNamespace ?? firstNamespace;
  const operator = await startOperator({
    env: deps.env,
    cluster,
    namespaces,
    installation: {
      namespace: deps.podNamespace ?? leaseNamespace,
      consoleNamespaces: flags.consoleNamespace,
    },
    leaseNamespace: flags.leaderElect ? leaseNamespace : null,
    leaseName: flags.leaseName,
    healthPort: flags.healthPort,
    metricsPort: flags.metricsPort,
    image: flags.image,
    maxConcurrentUpgrades: flags.maxConcurrentUpgrades,
    upgradeSoakSeconds: flags.upgradeSoakSeconds,
    host: deps.host,
    random: { next: Math.random },
    logger,
  });
  logger.info("Operator started", { namespaces, image: flags.image });
  try {
    await Promise.race([stopWanted, operator.lost]);
  } finally {
    await operator.stop();
    logger.info("Operator stopped");
  }
}
