/** The tops of one length, and the one that was found last. Requests often stay in a subtree. */
interface Level<Value> {
  readonly length: number;
  lastTop: string;
  lastValue: Value;
}

/** Values by the top of a subtree. Finding those above a path costs the same for any number. */
export class SubtreeIndex<Value> {
  readonly #values = new Map<string, Value>();
  /** A deep path is hashed only at the lengths that tops have. */
  readonly #levels: Level<Value>[] = [];

  get isEmpty(): boolean {
    return this.#values.size === 0;
  }

  get(top: string): Value | undefined {
    return this.#values.get(top);
  }

  set(top: string, value: Value): void {
    this.#values.set(top, value);
    const level = this.#levels.find(({ length }) => length === top.length);
    if (level === undefined)
      this.#levels.push({ length: top.length, lastTop: top, lastValue: value });
    else if (level.lastTop === top) level.lastValue = value;
  }

  /** Returns the values at and above `path`. */
  above(path: string): Value[] {
    const found: Value[] = [];
    for (const level of this.#levels) {
      const value = this.#find(level, path);
      if (value !== undefined) found.push(value);
    }
    return found;
  }

  /** Returns the value at or above `path`, in an index whose subtrees do not overlap. */
  covering(path: string): Value | undefined {
    for (const level of this.#levels) {
      const value = this.#find(level, path);
      if (value !== undefined) return value;
    }
    return undefined;
  }

  #find(level: Level<Value>, path: string): Value | undefined {
    const { length } = level;
    if (path.length < length || (path.length > length && path[length] !== "/")) return undefined;
    if (path.startsWith(level.lastTop)) return level.lastValue;
    const top = path.slice(0, length);
    const value = this.#values.get(top);
    if (value !== undefined) {
      level.lastTop = top;
      level.lastValue = value;
    }
    return value;
  }
}
