/**
 * Inserts into a replicated table of ClickHouse. One takes a block number if the block's hash is
 * new, and then commits its part with an entry of the log. Each replica queues each entry, and works
 * it off. Old entries, hashes and parts are deleted in batches.
 */
import { EPHEMERAL_SEQUENTIAL, MULTI_HEADER_BYTES, SEQUENTIAL } from "../raw-frames.ts";
import { encodeCreate, encodeDelete, encodeGetChildren, encodeGetData } from "../raw-frames.ts";
import { encodeMulti, encodeSetData } from "../raw-frames.ts";
import { buildValue } from "../workload.ts";
import { namesIn, textAt, type Asker } from "./asker.ts";
import { createOnce, type System } from "./run-system.ts";

const [NOTHING, ENTRY, PART] = [buildValue(0), buildValue(200), buildValue(100)];
/** Inserts wait while the slowest replica is so far behind, so that each costs all its work. */
const BEHIND_MAX = 300;
const BATCH = 100;

export const clickHouseInserts: System = async (sessions, { pipelineDepth }) => {
  const table = `/clickhouse-tables-${crypto.randomUUID()}`;
  const replicas = sessions.map((_, at) => `${table}/replica-${at}`);
  const folders = ["", "/blocks", "/block_numbers", "/log"].map((name) => table + name);
  const ownFolders = replicas.flatMap((one) => [one, `${one}/parts`, `${one}/queue`]);
  await createOnce(sessions, [...folders, ...ownFolders], NOTHING);
  /** The nodes to delete with each entry, by its number. */
  const written = new Map<number, string[]>();
  const pointers = sessions.map(() => 0);
  let [begun, cleaned, isOver] = [0, 0, false];
  let moved = Promise.withResolvers<undefined>();

  const insert = async (session: Asker, replica: string): Promise<void> => {
    while (begun - cleaned > BEHIND_MAX) await Promise.race([moved.promise, following]);
    const paths = await commitPart(session, table, replica, begun++);
    written.set(numberOf(paths[0]!), paths);
    await clean(session);
  };

  let isCleaning = false;
  const clean = async (session: Asker): Promise<void> => {
    const isDue = (): boolean => {
      const end = cleaned + BATCH;
      for (let at = cleaned; at < end; at++) if (!written.has(at)) return false;
      return Math.min(...pointers) >= end;
    };
    while (!isCleaning && Math.min(...pointers) >= cleaned + BATCH && isDue()) {
      isCleaning = true;
      const numbers = Array.from({ length: BATCH }, (_, at) => cleaned + at);
      const paths = numbers.flatMap((number) => written.get(number) ?? []);
      await session.commit(
        encodeMulti(
          0,
          paths.map((path) => encodeDelete(0, path)),
        ),
      );
      for (const number of numbers) written.delete(number);
      [cleaned, isCleaning] = [cleaned + BATCH, false];
      moved.resolve(undefined);
      moved = Promise.withResolvers();
    }
  };

  const wakers: (() => void)[] = [];
  const follow = async (session: Asker, at: number): Promise<void> => {
    while (!isOver) {
      const event = new Promise<void>(
        (resolve) => (session.connection.onNotification = wakers[at] = () => resolve()),
      );
      const names = namesIn(await session.ask(encodeGetChildren(0, `${table}/log`, true)));
      const fresh = names.filter((name) => numberOf(name) >= pointers[at]!);
      if (fresh.length > 0)
        await workOff(
          session,
          replicas[at]!,
          fresh.map((name) => `${table}/log/${name}`),
        );
      pointers[at]! += fresh.length;
      await clean(session);
      await event;
    }
  };
  const following = Promise.all(sessions.map(follow));
  return {
    tasks: sessions.flatMap((session, at) =>
      Array.from({ length: pipelineDepth }, () => () => insert(session, replicas[at]!)),
    ),
    stop: () => {
      isOver = true;
      for (const wake of wakers) wake();
      return following;
    },
  };
};

/** Returns the paths of the log's entry, the hash and the part. */
async function commitPart(
  session: Asker,
  table: string,
  replica: string,
  count: number,
): Promise<string[]> {
  const name = `all_${String(count).padStart(20, "0")}_${"7".repeat(20)}`;
  const [hash, part] = [`${table}/blocks/${name}`, `${replica}/parts/${name}`];
  const number = encodeCreate(0, `${table}/block_numbers/block-`, NOTHING, EPHEMERAL_SEQUENTIAL);
  const taking = [number, encodeCreate(0, hash, NOTHING), encodeDelete(0, hash)];
  const block = textAt(await session.commit(encodeMulti(0, taking)), MULTI_HEADER_BYTES);
  const committing = [
    encodeCreate(0, `${table}/log/log-`, ENTRY, SEQUENTIAL),
    encodeDelete(0, block),
    encodeCreate(0, hash, PART),
    encodeCreate(0, part, PART),
  ];
  const entry = textAt(await session.commit(encodeMulti(0, committing)), MULTI_HEADER_BYTES);
  return [entry, hash, part];
}

async function workOff(session: Asker, replica: string, entries: readonly string[]): Promise<void> {
  await Promise.all(entries.map((path) => session.ask(encodeGetData(0, path))));
  const queued = entries.map((path) => `${replica}/queue/queue-${numberOf(path)}`);
  const creations = queued.map((path) => encodeCreate(0, path, ENTRY));
  await session.commit(encodeMulti(0, [...creations, encodeSetData(0, replica, NOTHING)]));
  await Promise.all(queued.map((path) => session.ask(encodeDelete(0, path))));
}

function numberOf(path: string): number {
  return Number(path.slice(-10));
}
