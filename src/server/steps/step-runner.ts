/**
 * Runs a server's reports and searches beside its clients. All of them together get one budget in
 * each iteration of the event loop, and take turns in it. So their number does not lengthen a turn,
 * and a short one does not wait for the end of a long one.
 */
import { Fifo, type Clock, type Steps } from "../../base/index.ts";

/** The budget of one iteration. The last step may exceed the time. */
const TURN_MS_MAX = 2;
export const STEPS_PER_TURN_MAX = 5000;
/** The steps that a job takes before the next job gets its turn. */
const STEPS_IN_A_ROW = 100;

/** Takes a step, and returns whether more are left. */
type Job = () => boolean;

export class StepRunner {
  readonly #clock: Clock;
  readonly #jobs = new Fifo<Job>();
  #isScheduled = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Resolves to the result of the steps, or rejects with what they throw. */
  run<Result>(steps: Steps<Result>): Promise<Result> {
    return this.#add(() => steps.next());
  }

  /** Calls a function as a single step. */
  call<Result>(step: () => Result | Promise<Result>): Promise<Result> {
    return this.#add(() => ({ done: true, value: step() }));
  }

  #add<Result>(next: () => IteratorResult<undefined, Result | Promise<Result>>): Promise<Result> {
    const { promise, resolve, reject } = Promise.withResolvers<Result>();
    this.#jobs.push(() => {
      try {
        const step = next();
        if (step.done !== true) return true;
        resolve(step.value);
      } catch (error) {
        reject(error);
      }
      return false;
    });
    this.#schedule();
    return promise;
  }

  #schedule(): void {
    if (this.#isScheduled || this.#jobs.length === 0) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#spendBudget();
      this.#isScheduled = false;
      this.#schedule();
    });
  }

  #spendBudget(): void {
    const endMs = this.#clock.monotonicMs() + TURN_MS_MAX;
    let left = STEPS_PER_TURN_MAX;
    for (let job = this.#jobs.shift(); job !== undefined; job = this.#jobs.shift()) {
      let hasMore = true;
      for (let taken = 0; hasMore && left > 0 && taken < STEPS_IN_A_ROW; taken++) {
        hasMore = job();
        left = this.#clock.monotonicMs() < endMs ? left - 1 : 0;
      }
      if (hasMore) this.#jobs.push(job);
      if (left === 0) return;
    }
  }
}
