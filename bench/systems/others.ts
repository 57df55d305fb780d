/** The loads of Kafka, Pulsar, Solr and Curator. */
import { EPHEMERAL_SEQUENTIAL, NO_NODE, STAT_BYTES } from "../raw-frames.ts";
import { encodeAddWatch, encodeCheck, encodeCreate, encodeDelete } from "../raw-frames.ts";
import { encodeGetChildren, encodeGetData, encodeMulti, encodeSetData } from "../raw-frames.ts";
import { buildValue } from "../workload.ts";
import { namesIn, textAt } from "./asker.ts";
import { createOnce, type System } from "./run-system.ts";

/** For each partition, the controller reads 14 times, and writes its state 3 times under its epoch. */
export const kafkaRestart: System = async (sessions, { nodeCount, pipelineDepth }) => {
  const session = sessions[0]!;
  const root = "/kafka-brokers-topics-orders-partitions";
  const paths = Array.from({ length: nodeCount }, (_, at) => `${root}/${at}-state`);
  await createOnce(sessions, [root, ...paths], buildValue(160));
  const [check, value] = [encodeCheck(root), buildValue(72)];
  let next = 0;
  const move = async (): Promise<void> => {
    const path = paths[next++ % paths.length]!;
    const [read, write] = [
      encodeGetData(0, path),
      encodeMulti(0, [check, encodeSetData(0, path, value)]),
    ];
    for (const reads of [5, 5, 4]) {
      for (let count = 0; count < reads; count++) await session.ask(read);
      await session.commit(write);
    }
  };
  return { tasks: Array.from({ length: pipelineDepth }, () => move) };
};

/** Brokers send batches of 8 to 100 writes or reads in turn, and each hears of every write. */
export const pulsarBatches: System = async (sessions, { nodeCount, valueBytes }) => {
  const [root, value] = ["/pulsar-managed-ledgers", buildValue(valueBytes)];
  const pathOf = (at: number): string =>
    `${root}/tenant-namespace-persistent-topic-${at % nodeCount}`;
  await createOnce(
    sessions,
    [root, ...Array.from({ length: nodeCount }, (_, at) => pathOf(at))],
    value,
  );
  await Promise.all(sessions.map((session) => session.ask(encodeAddWatch(0, root, true))));
  const batches = Array.from({ length: 930 }, (_, index) => {
    const count = 8 + (((index >> 1) * 37) % 93);
    const paths = Array.from({ length: count }, (__, at) => pathOf((index * 100 + at) * 7919));
    const isRead = index % 2 === 1;
    const parts = paths.map((path) =>
      isRead ? encodeGetData(0, path) : encodeSetData(0, path, value),
    );
    return { frame: encodeMulti(0, parts, isRead), count };
  });
  const tasks = sessions.map((session, index) => {
    let next = index * 46;
    return async (): Promise<number> => {
      const { frame, count } = batches[next++ % batches.length]!;
      await session.commit(frame);
      return count;
    };
  });
  return { tasks };
};

/** The state of a collection changes. Each node hears of it, reads it, and watches it again. */
export const solrState: System = async (sessions, { valueBytes }) => {
  const [path, value] = ["/solr-collections-books-state.json", buildValue(valueBytes)];
  const [writer, read, write] = [
    sessions[0]!,
    encodeGetData(0, path, true),
    encodeSetData(0, path, value),
  ];
  await createOnce(sessions, [path], value);
  await Promise.all(sessions.map((session) => session.ask(read)));
  const change = async (): Promise<void> => {
    const reading = sessions.map(async (session) => {
      await new Promise((resolve) => (session.connection.onNotification = resolve));
      const length = await session.askLength(read);
      if (length !== 4 + valueBytes + STAT_BYTES) throw new Error(`A state has ${length} bytes`);
    });
    await Promise.all([writer.ask(write), ...reading]);
  };
  return { tasks: [change] };
};

/** Each session takes one of the locks and releases it at once, as `InterProcessMutex` does. */
export const curatorLocks: System = async (sessions, { nodeCount }) => {
  const locks = Array.from({ length: nodeCount }, (_, at) => `/curator-lock-${at}`);
  await createOnce(sessions, locks, buildValue(0));
  const numberOf = (name: string): number => Number(name.slice(-10));
  const tasks = sessions.map((session, index) => {
    const lock = locks[index % locks.length]!;
    const prefix = `${lock}/_c_${crypto.randomUUID()}-lock-`;
    const [create, list] = [
      encodeCreate(0, prefix, buildValue(9), EPHEMERAL_SEQUENTIAL),
      encodeGetChildren(0, lock),
    ];
    return async (): Promise<void> => {
      const own = textAt(await session.ask(create));
      for (;;) {
        const earlier = namesIn(await session.ask(list)).filter(
          (name) => numberOf(name) < numberOf(own),
        );
        if (earlier.length === 0) break;
        const before = earlier.reduce((one, other) =>
          numberOf(one) > numberOf(other) ? one : other,
        );
        const gone = new Promise((resolve) => (session.connection.onNotification = resolve));
        if ((await session.attempt(encodeGetData(0, `${lock}/${before}`, true), NO_NODE)) !== null)
          await gone;
      }
      await session.ask(encodeDelete(0, own));
    };
  });
  return { tasks };
};
