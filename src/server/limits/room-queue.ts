/**
 * The connections that wait for room for a long frame. Client addresses take turns, so that one
 * with many connections delays the others no more than one with a single connection does.
 */
import { KeyedQueue } from "../../base/index.ts";

export interface RoomWaiter {
  readonly address: string;
  /** The length of the frame that it waits with. */
  readonly wantedBytes: number;
  /** Gives it the room. New requests may arrive during the call. */
  grant(): void;
}

export class RoomQueue {
  size = 0;
  /** The address whose turn it is comes first. No queue is empty. */
  readonly #byAddress = new KeyedQueue<string, KeyedQueue<RoomWaiter>>();

  get isEmpty(): boolean {
    return this.size === 0;
  }

  /** A waiter that is there already keeps its place. */
  add(waiter: RoomWaiter): void {
    const waiters = this.#byAddress.get(waiter.address) ?? new KeyedQueue<RoomWaiter>();
    if (!waiters.has(waiter)) this.size += 1;
    waiters.add(waiter);
    this.#byAddress.add(waiter.address, waiters);
  }

  delete(waiter: RoomWaiter): void {
    const waiters = this.#byAddress.get(waiter.address);
    if (waiters?.delete(waiter) !== true) return;
    this.size -= 1;
    if (waiters.size === 0) this.#byAddress.delete(waiter.address);
  }

  peek(): RoomWaiter | undefined {
    return this.#byAddress.peek()?.value.peek()?.key;
  }

  /** Removes the first waiter, and moves the others of its address to the end. */
  shift(): void {
    const first = this.peek();
    if (first === undefined) return;
    this.delete(first);
    const others = this.#byAddress.get(first.address);
    this.#byAddress.delete(first.address);
    if (others !== undefined) this.#byAddress.add(first.address, others);
  }
}
