import { describe, expect, test } from "vitest";
import { parseServerConfig } from "../../src/config/index.ts";
import { CONFIG_KEYS, findConfigKey } from "../../src/config/keys/index.ts";
import { ZOOKEEPER_KEYS } from "./zookeeper-keys.ts";

describe("the table of configuration keys", () => {
  test.each(ZOOKEEPER_KEYS)("knows ZooKeeper's %s, with and without a prefix", (name) => {
    expect(findConfigKey(name)).not.toBeNull();
    expect(findConfigKey(`zookeeper.${name}`)).toBe(findConfigKey(name));
  });

  test("gives a reason for each key that is not used", () => {
    for (const key of CONFIG_KEYS) {
      const isUsed = key.support === undefined || key.support === "used";
      expect(key.reason === undefined, key.name).toBe(isUsed);
    }
  });

  test("has a supported key for each live setting", () => {
    const { live } = parseServerConfig("dataDir=/data\nclientPort=1", "zoo.cfg", () => null);
    const keys = CONFIG_KEYS.filter((key) => key.live !== undefined);
    expect(new Set(keys.map((key) => key.live))).toEqual(new Set(Object.keys(live)));
    expect(keys.filter(({ support }) => support !== undefined)).toEqual([]);
  });

  test("has choices in lower case, and the default among them", () => {
    const keys = CONFIG_KEYS.filter((key) => key.choices !== undefined);
    expect(keys).not.toEqual([]);
    for (const { name, choices = [], default: preset } of keys) {
      expect(choices.join(), name).toBe(choices.join().toLowerCase());
      expect([null, ...choices], name).toContain(preset);
    }
  });

  test("has each name once", () => {
    const names = CONFIG_KEYS.flatMap((key) => [key.name, ...(key.aliases ?? [])]);
    expect(names.filter((name, index) => names.indexOf(name) !== index)).toEqual([]);
  });
});
