/**
 * A map by session id. V8 leaves JavaScript to hash a bigint. Requests and transactions come in
 * runs of one session, so this map keeps the result of its last lookup.
 */
export class SessionMap<Value extends object> extends Map<bigint, Value> {
  #lastId = 0n;
  /** Invariant: it is the value of `#lastId`. */
  #last: Value | undefined;

  override get(id: bigint): Value | undefined {
    if (id !== this.#lastId) {
      this.#lastId = id;
      this.#last = super.get(id);
    }
    return this.#last;
  }

  override has(id: bigint): boolean {
    return this.get(id) !== undefined;
  }

  override set(id: bigint, value: Value): this {
    if (id === this.#lastId) this.#last = value;
    return super.set(id, value);
  }

  override delete(id: bigint): boolean {
    if (id === this.#lastId) this.#last = undefined;
    return super.delete(id);
  }

  override clear(): void {
    this.#last = undefined;
    super.clear();
  }
}
