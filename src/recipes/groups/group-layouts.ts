/** The nodes of a group's members as other clients write them. */

/** The library whose znode layout a group uses. */
export type GroupLayoutName = "curator" | "kazoo" | "kazoo-shallow";

interface GroupLayout {
  /** Returns the name of a new member's node. */
  readonly nameOf: (id: string) => string;
  /** Returns whose node this is; null when it does not belong to a member. */
  readonly idOf: (name: string, data: Buffer) => string | null;
  /** Whether a member without data of its own has its id as data. */
  readonly writesId: boolean;
}

/** Is in the name of each member of kazoo's `Party`. */
export const PARTY_MARK = "__party__";

export const groupLayouts: Readonly<Record<GroupLayoutName, GroupLayout>> = {
  curator: { nameOf: (id) => id, idOf: (name) => name, writesId: false },
  kazoo: {
    nameOf: () => `${randomHex()}${PARTY_MARK}`,
    idOf: (name, data) => (name.includes(PARTY_MARK) ? data.toString("utf8") : null),
    writesId: true,
  },
  "kazoo-shallow": {
    nameOf: (id) => `${randomHex()}-${id}`,
    idOf: (name) => name.slice(name.indexOf("-") + 1),
    writesId: true,
  },
};

/** Returns a UUID as kazoo writes it. */
function randomHex(): string {
  return crypto.randomUUID().replaceAll("-", "");
}
