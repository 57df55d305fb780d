/** Starts a ZooKeeper server and an Ensemble server with the same settings, to compare them. */
import { ComparedServer } from "./compared-server.ts";
import { Comparison } from "./comparison.ts";
import { frameBytesMax } from "../../support/random/request-values.ts";
import type { RequestOptions } from "./random-requests.ts";
import { layOutSteady } from "../../support/ensemble/presets.ts";

/** Two running servers and their comparison. */
export interface ComparedPair {
  readonly comparison: Comparison;
  remove(): Promise<void>;
}

/**
 * Milliseconds between two searches for empty containers and expired nodes. So long that none
 * happens, because two servers would not search at the same time.
 */
const CHECK_INTERVAL_MS = 86_400_000;

export async function startComparedPair(options: RequestOptions = {}): Promise<ComparedPair> {
  const config = {
    extendedTypesEnabled: true,
    ...(options.hasQuotas === true ? { enforceQuota: true } : {}),
  };
  // Servers do not read properties from their files if the names do not begin with "zookeeper.".
  const jvmFlags = [
    `-Djute.maxbuffer=${frameBytesMax}`,
    `-Dznode.container.checkIntervalMs=${CHECK_INTERVAL_MS}`,
  ];
  const apache = await layOutSteady(1, config, { jvmFlags });
  const ours = await layOutSteady(1, config, { jvmFlags });
  const remove = async (): Promise<void> => {
    await Promise.all([apache.dispose(), ours.dispose()]);
  };
  try {
    await Promise.all([apache.start("apache"), ours.start("ensemble")]);
  } catch (error) {
    await remove();
    throw error;
  }
  const reference = new ComparedServer(apache.member(1).ports.client);
  const subject = new ComparedServer(ours.member(1).ports.client);
  return {
    comparison: new Comparison(reference, subject),
    remove,
  };
}
