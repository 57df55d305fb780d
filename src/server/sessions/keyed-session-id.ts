/**
 * A keyed session's id contains a hash of its secret key. So every server can verify the key,
 * without any state that ZooKeeper's logs and snapshots could not hold.
 */
import { pbkdf2, pbkdf2Sync } from "node:crypto";
import { Fifo } from "../../base/index.ts";
import { KEYED_MARK, KEY_HASH_BITS } from "../../wire/index.ts";

export const KEY_BYTES = 16;
/** Makes up for the short hash: finding a key for an id takes 2^64 SHA-256 blocks. */
const ITERATIONS = 1024;
const HASH_PARAMETERS = ["ensemble-session", ITERATIONS, 8, "sha256"] as const;
/** Disk writes share the pool's queue, and must not wait behind all clients of a failover. */
const POOLED_MAX = 16;

/** If the hash is no longer wanted when its turn comes, the promise never settles. */
export type KeyHasher = (key: Buffer, isWanted: () => boolean) => Buffer | Promise<Buffer>;

export function newKey(): Buffer {
  return crypto.getRandomValues(Buffer.alloc(KEY_BYTES));
}

export function hashKey(key: Buffer): Buffer {
  return pbkdf2Sync(key, ...HASH_PARAMETERS);
}

/** Hashes in Node's thread pool, oldest first. */
export function pooledKeyHasher(): KeyHasher {
  const waiting = new Fifo<{ isWanted(): boolean; start(): void }>();
  let pooledCount = 0;
  const fill = (): void => {
    while (pooledCount < POOLED_MAX) {
      const job = waiting.shift();
      if (job === undefined) return;
      if (job.isWanted()) job.start();
    }
  };
  return (key, isWanted) =>
    new Promise((resolve, reject) => {
      const start = (): void => {
        pooledCount += 1;
        pbkdf2(key, ...HASH_PARAMETERS, (error, hash) => {
          pooledCount -= 1;
          fill();
          if (error === null) resolve(hash);
          else reject(error);
        });
      };
      waiting.push({ isWanted, start });
      fill();
    });
}

export function keyedSessionId(sid: bigint, hash: Buffer): bigint {
  const mark = BigInt(KEYED_MARK) << KEY_HASH_BITS;
  return BigInt.asIntN(64, (sid << 56n) | mark | (hash.readBigUInt64BE() >> (64n - KEY_HASH_BITS)));
}
