/**
 * On a leader: the sessions whose clients may hold a password of another kind than the servers
 * issue in this round (decision 0039). A session leaves the set only when a server reports proof,
 * or when it ends. So nothing depends on time, or on which servers are up.
 */
import type { PasswordNews, SessionKeyState } from "../../wire/index.ts";

export class UnsettledSessions {
  #ids = new Set<bigint>();
  /** Local sessions whose creation as global ones is on its way. */
  readonly #upgrading = new Set<bigint>();
  #round: number | undefined;
  #isComplete = false;

  /** Undefined while sessions from before the round may still be created. */
  get ids(): ReadonlySet<bigint> | undefined {
    return this.#isComplete ? this.#ids : undefined;
  }

  /** Begins a round. Unless it is `keyed`, call `caughtUp` once earlier proposals are applied. */
  begin(key: SessionKeyState, sessions: ReadonlyMap<bigint, unknown>): void {
    this.#round = key.round;
    this.#isComplete = key.phase === "keyed";
    const live = this.#isComplete ? [...key.exempt].filter((id) => sessions.has(id)) : undefined;
    this.#ids = new Set(live ?? sessions.keys());
    for (const id of this.#upgrading) this.#ids.add(id);
  }

  caughtUp(round: number): void {
    this.#isComplete ||= round === this.#round;
  }

  created(id: bigint): void {
    this.#upgrading.delete(id);
    if (!this.#isComplete) this.#ids.add(id);
  }

  ended(id: bigint): void {
    this.#ids.delete(id);
  }

  receive({ round, settled, guessable }: PasswordNews): void {
    for (const id of guessable) {
      this.#upgrading.add(id);
      this.#ids.add(id);
    }
    if (round === this.#round) for (const id of settled) this.#ids.delete(id);
  }
}
