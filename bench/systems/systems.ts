/** The loads of real systems, by the names of their rows. */
import { clickHouseInserts } from "./clickhouse.ts";
import { curatorLocks, kafkaRestart, pulsarBatches, solrState } from "./others.ts";

export const SYSTEMS = {
  clickhouse: clickHouseInserts,
  kafka: kafkaRestart,
  pulsar: pulsarBatches,
  solr: solrState,
  curator: curatorLocks,
};

export type SystemName = keyof typeof SYSTEMS;

export function isSystem(kind: string): kind is SystemName {
  return Object.hasOwn(SYSTEMS, kind);
}
