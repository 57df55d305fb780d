/** Exchanges the session key and its reports with the leader or observer master (decision 0039). */
import { PacketType, decodeKeySupport, decodeSessionKey, outdatedKey } from "../../wire/index.ts";
import { encodeKeySupport, encodeSessionKey, type QuorumPacket } from "../../wire/index.ts";
import type { Learner } from "../leading/learner-table.ts";
import type { PeerContext } from "../peer-context.ts";
import type { LinkId } from "../ready.ts";
import { SUPPORT_CHECK_MS, adoptKey, findKeySupport, sharesKey } from "../session-key.ts";
import { servesClients } from "../session-key.ts";

export class KeyLink {
  readonly #context: PeerContext;
  readonly #observers: () => Iterable<Learner>;
  /** Undefined unless the other end shares the key. */
  #link: LinkId | undefined;
  #reported: Buffer | undefined;
  #checkedAtMs = -Infinity;

  /** @param observers returns the observers that learn from this server. */
  constructor(context: PeerContext, observers: () => Iterable<Learner>) {
    this.#context = context;
    this.#observers = observers;
  }

  /** Call after LEADERINFO and before ACKEPOCH, because a new leader may lack the key. */
  open(link: LinkId, isSharedThere: boolean): void {
    const { sessionKey, outbox, volume } = this.#context;
    // The state may be of a history that this disk has given up.
    if (!volume.isComplete && sessionKey.stored !== undefined && sessionKey.stored.epoch >= 0)
      adoptKey(this.#context, outdatedKey(sessionKey.stored), []);
    sessionKey.isWithheld = !isSharedThere;
    this.#link = sharesKey(this.#context) ? link : undefined;
    if (this.#link !== undefined && sessionKey.stored !== undefined)
      outbox.send(link, PacketType.sessionKey, -1n, encodeSessionKey(sessionKey.stored));
    this.#reported = undefined;
    this.reportChanges();
  }

  /** @throws WireError */
  receiveState({ data }: QuorumPacket): void {
    adoptKey(this.#context, decodeSessionKey(data), this.#observers());
  }

  /** Passes on what an observer reports. Its stored key is of no use. @throws WireError */
  relay(observer: Learner, { type, data }: QuorumPacket): void {
    if (!servesClients(observer)) return;
    if (type === PacketType.keySupport) {
      observer.keySupport = decodeKeySupport(data);
      this.reportChanges();
    } else if (type === PacketType.passwordNews && observer.stage === "synced") {
      if (this.#link !== undefined) this.#context.outbox.send(this.#link, type, -1n, data);
    }
  }

  tick(): void {
    if (this.#context.nowMs - this.#checkedAtMs >= SUPPORT_CHECK_MS) this.reportChanges();
  }

  /** Reports what this server and its observers can do, if that has changed. */
  reportChanges(): void {
    this.#checkedAtMs = this.#context.nowMs;
    if (this.#link === undefined) return;
    const report = encodeKeySupport(findKeySupport(this.#context, this.#observers()));
    if (this.#reported?.equals(report) === true) return;
    this.#reported = report;
    this.#context.outbox.send(this.#link, PacketType.keySupport, -1n, report);
  }
}
