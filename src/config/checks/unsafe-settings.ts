/** Finds settings that give up safety. */
import type { KeyName } from "../keys/key-types.ts";

export interface UnsafeSetting {
  readonly key: KeyName;
  readonly value: string;
  /** True if it can lose data or open it to everybody in normal operation. */
  readonly isGrave: boolean;
  /** Begins the warning at each start of a server; absent if there is none. */
  readonly alarm?: string;
  readonly risk: string;
  readonly fix: string;
}

const remove = (key: string): string => `Remove ${key}, and restart the server`;

const UNSAFE_SETTINGS: readonly UnsafeSetting[] = [
  {
    key: "forceSync",
    value: "no",
    isGrave: true,
    alarm: "FSYNC IS DISABLED",
    risk: "a power failure loses acknowledged writes",
    fix: remove("forceSync"),
  },
  {
    key: "skipACL",
    value: "yes",
    isGrave: true,
    alarm: "ACL CHECKS ARE DISABLED",
    risk: "any client can read and modify any znode",
    fix: remove("skipACL"),
  },
  {
    key: "snapshot.trust.empty",
    value: "true",
    isGrave: false,
    risk: "a server that loses its snapshots serves incomplete data",
    fix: "Remove it once the server has a snapshot: only the upgrade from 3.4 needs it",
  },
];

/** @param texts - the text of each key that is set. */
export function findUnsafeSettings(texts: ReadonlyMap<string, string>): UnsafeSetting[] {
  const isOn = (text: string): boolean => /^(true|yes)$/iu.test(text);
  return UNSAFE_SETTINGS.filter(({ key, value }) => {
    const text = texts.get(key);
    return text !== undefined && isOn(text) === isOn(value);
  });
}
