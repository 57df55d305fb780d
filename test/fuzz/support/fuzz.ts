/**
 * Seeded damage to valid inputs. ENSEMBLE_FUZZ_SEED chooses other damage, and ENSEMBLE_FUZZ_FACTOR
 * multiplies the number of rounds.
 */
import { randomInt, seededRandom, type Random } from "../../../src/base/index.ts";
import { numberIn } from "../../support/number-in.ts";
import { pick } from "../../support/random/random-choices.ts";
import { findSteepCost, usedMs } from "./cost.ts";

/** Returns a copy with up to three edits. It always differs from the original. */
export type Damage = (bytes: Buffer) => Buffer;

const SEED = numberIn("ENSEMBLE_FUZZ_SEED", 1);
const FACTOR = numberIn("ENSEMBLE_FUZZ_FACTOR", 1);

/** The options of a test that calls `fuzz`. */
export const FUZZING = { timeout: 300_000 * FACTOR };

/** Processor time of a round. A usual one takes some ms, and the first also loads code. */
const ROUND_MS_MAX = 5000;

/** Lengths and tags at which parsers of Jute, TLS and DER tend to fail. */
const EDGES = "00 7f 80 ff 3080 3000 0500 00000000 7fffffff 80000000 ffffffff 84ffffffff"
  .split(" ")
  .map((hex) => Buffer.from(hex, "hex"));

/** Runs `attempt` so many times. A failure or a slow round names the seed and the bytes. */
export async function fuzz(
  rounds: number,
  attempt: (damage: Damage, round: number) => Promise<void> | void,
): Promise<void> {
  for (let round = 0; round < rounds * FACTOR; round++) {
    const random = seededRandom(SEED * 1_000_003 + round);
    let last: Buffer = Buffer.alloc(0);
    try {
      const before = usedMs();
      await attempt((bytes) => (last = damaged(random, bytes)), round);
      const ms = Math.round(usedMs() - before);
      if (ms > ROUND_MS_MAX) throw new Error(`It took ${ms} ms of the processor`);
    } catch (error) {
      const input = `Input in base64: ${last.toString("base64")}`;
      throw new Error(`Seed ${SEED}, round ${round}: ${String(error)}\n${input}`, { cause: error });
    }
  }
}

/**
 * Repeats pieces of a valid `sample` until it is long, and often damages its end. `parse` may refuse
 * the result, but must neither crash nor take more than proportional time.
 *
 * @param bytes - the length of the shorter of the two inputs that are compared.
 */
export async function fuzzCost(
  { sample, rounds, bytes }: { sample: Buffer; rounds: number; bytes: number },
  parse: (input: Buffer) => unknown,
): Promise<void> {
  await parse(sample);
  for (let round = 0; round < rounds * FACTOR; round++) {
    const { head, unit, tail } = cut(seededRandom(SEED * 1_000_003 + round), sample);
    const problem = await findSteepCost((size) => {
      const input = Buffer.concat([head, Buffer.alloc(size - (size % unit.length), unit), tail]);
      return async () => {
        try {
          await parse(input);
        } catch (error) {
          if (isCrash(error)) throw error;
        }
      };
    }, bytes).catch((error: unknown) => String(error));
    if (problem === null) continue;
    const [before, piece] = [head, unit].map((part) => JSON.stringify(part.toString("latin1")));
    throw new Error(`Seed ${SEED}, round ${round}: ${problem}\nMany ${piece} after ${before}`);
  }
}

/** Ensemble's own errors have a code. */
function isCrash(error: unknown): boolean {
  const isOfEngine = error instanceof TypeError || error instanceof RangeError;
  return isOfEngine && (!("code" in error) || error.message.includes("call stack"));
}

/** Chooses the piece to repeat: a few bytes, or a whole line. */
function cut(random: Random, sample: Buffer): Record<"head" | "unit" | "tail", Buffer> {
  let from = randomInt(random, 0, sample.length);
  let to = from + pick(random, [1, 1, 2, 3, 1 + randomInt(random, 0, 32)]);
  if (random.next() < 0.25 && sample.includes("\n", from + 1)) {
    [from, to] = [sample.lastIndexOf("\n", from) + 1, sample.indexOf("\n", from + 1) + 1];
  }
  const rest = sample.subarray(to);
  const tail = pick(random, [rest, rest, Buffer.alloc(0), damaged(random, rest)]);
  return { head: sample.subarray(0, from), unit: sample.subarray(from, to), tail };
}

function damaged(random: Random, bytes: Buffer): Buffer {
  let copy = bytes;
  for (let left = pick(random, [1, 1, 2, 3]); left > 0; left--) copy = edited(random, copy);
  return copy.equals(bytes) ? Buffer.concat([Buffer.of(0xff), bytes]) : copy;
}

function edited(random: Random, bytes: Buffer): Buffer {
  const below = (limit: number): number => randomInt(random, 0, Math.max(1, limit));
  const at = below(bytes.length);
  const edge = pick(random, EDGES);
  const piece = bytes.subarray(below(bytes.length)).subarray(0, 1 + below(64));
  const replace = (count: number, ...added: Buffer[]): Buffer =>
    Buffer.concat([bytes.subarray(0, at), ...added, bytes.subarray(at + count)]);
  // Most edits keep the length, so that the input gets past the outer checks.
  if (random.next() < 0.8) {
    const flipped = Buffer.of((bytes[at] ?? 0) ^ (1 << below(8)));
    const patch = pick(random, [flipped, Buffer.of(below(256)), edge, piece]);
    return replace(patch.length, patch);
  }
  return pick(random, [replace(bytes.length), replace(piece.length), replace(0, piece)]);
}
