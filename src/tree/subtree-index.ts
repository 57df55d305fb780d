/** Values by the top of a subtree. Finding those above a path costs the same for any number. */
export class SubtreeIndex<Value> {
  readonly #values = new Map<string, Value>();
  /** The lengths of the tops, so that a deep path is not hashed at each level. */
  #lengths: number[] = [];

  get isEmpty(): boolean {
    return this.#values.size === 0;
  }

  get(top: string): Value | undefined {
    return this.#values.get(top);
  }

  set(top: string, value: Value): void {
    this.#values.set(top, value);
    if (!this.#lengths.includes(top.length)) this.#lengths.push(top.length);
  }

  /** Returns the values at and above `path`. */
  above(path: string): Value[] {
    const found: Value[] = [];
    for (const length of this.#lengths) {
      if (path.length !== length && path[length] !== "/") continue;
      const value = this.#values.get(path.slice(0, length));
      if (value !== undefined) found.push(value);
    }
    return found;
  }
}
