/** ZooKeeper 3.10's counters of operations and of TTL znodes. */
import { OpCode } from "../../wire/index.ts";
import { counter, gauge, type MetricRow } from "./metric-row.ts";

const GROUPS: Readonly<Record<string, readonly number[]>> = {
  add_watch: [OpCode.addWatch],
  check: [OpCode.check],
  check_watches: [OpCode.checkWatches],
  close_session: [OpCode.closeSession],
  create: [OpCode.create, OpCode.create2, OpCode.createTTL, OpCode.createContainer],
  create_session: [OpCode.createSession],
  delete: [OpCode.delete],
  exists: [OpCode.exists],
  get_acl: [OpCode.getACL],
  get_all_children_number: [OpCode.getAllChildrenNumber],
  get_children: [OpCode.getChildren, OpCode.getChildren2],
  get_data: [OpCode.getData],
  get_ephemerals: [OpCode.getEphemerals],
  multi: [OpCode.multi],
  multi_read: [OpCode.multiRead],
  ping: [OpCode.ping],
  reconfig: [OpCode.reconfig],
  remove_watches: [OpCode.removeWatches],
  set_acl: [OpCode.setACL],
  set_data: [OpCode.setData],
  set_watches: [OpCode.setWatches, OpCode.setWatches2],
  sync: [OpCode.sync],
  who_am_i: [OpCode.whoAmI],
};

function executed(name: string, help: string, ops: readonly number[]): MetricRow {
  return counter(`op_count_${name}`, help, ({ counters }) =>
    ops.reduce((sum, op) => sum + counters.requestTimes.executedCount(op), 0),
  );
}

export const operationRows: readonly MetricRow[] = [
  executed(
    "total",
    "Sum of op_count_*, which omit failed single writes",
    Object.values(GROUPS).flat(),
  ),
  ...Object.entries(GROUPS).map(([name, ops]) => executed(name, `Executed ${name} requests`, ops)),
  counter("ttl_node_created_count", "TTL znodes created", (at) => at.counters.ttlNodes.created),
  counter("ttl_node_deleted_count", "TTL znodes deleted", (at) => at.counters.ttlNodes.deleted),
  gauge(
    "ensemble_container_backlog",
    "Empty containers and expired TTL znodes that the leader has found and not yet deleted",
    (at) => at.counters.reaperBacklog,
  ),
];
