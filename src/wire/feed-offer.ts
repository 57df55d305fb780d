/**
 * Ensemble's request for a feed (decision 0025). It has no body. When the session closes
 * after it, the connection stays, and carries the packets that a quorum port sends to an observer.
 */
import type { JuteReader } from "./jute-reader.ts";
import type { JuteWriter } from "./jute-writer.ts";

/** The type of the request. ZooKeeper's types are below 200, and ClickHouse's below 1000. */
export const FEED_OP = 2000;

/** The reply: what an archiver needs to choose between the feed and the quorum port. */
export interface FeedOffer {
  /** The text of `/zookeeper/config`; empty if the client may not read it. */
  readonly configText: string;
  readonly leader: bigint;
  /** ZooKeeper leaders serve any id. */
  readonly isLedByZooKeeper: boolean;
  /** Whether the quorum port of an Ensemble leader serves a non-member that has the following. */
  readonly takesJoiners: boolean;
  readonly needsTls: boolean;
  readonly needsLogin: boolean;
  /** Distinguishes a standalone server from a copy of its disk; empty for a member. */
  readonly place: readonly string[];
  /** Whether the server encrypts its files. 0.6.0 does not say. */
  readonly encryptsAtRest: boolean;
}

export function writeFeedOffer(writer: JuteWriter, offer: FeedOffer): void {
  writer.writeString(offer.configText);
  writer.writeLong(offer.leader);
  writer.writeBool(offer.isLedByZooKeeper);
  writer.writeBool(offer.takesJoiners);
  writer.writeBool(offer.needsTls);
  writer.writeBool(offer.needsLogin);
  writer.writeString(offer.place.join("\n"));
  writer.writeBool(offer.encryptsAtRest);
}

/** @throws WireError */
export function readFeedOffer(reader: JuteReader): FeedOffer {
  return {
    configText: reader.readString() ?? "",
    leader: reader.readLong(),
    isLedByZooKeeper: reader.readBool(),
    takesJoiners: reader.readBool(),
    needsTls: reader.readBool(),
    needsLogin: reader.readBool(),
    place: (reader.readString() ?? "").split("\n").filter((line) => line !== ""),
    encryptsAtRest: reader.remaining > 0 && reader.readBool(),
  };
}
