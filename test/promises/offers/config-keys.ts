/** Observes which keys a version accepts, and whether a line with the key changes the settings. */
import { equal } from "node:assert/strict";
import { inspect } from "node:util";
import type * as Config from "../../../src/config/index.ts";
import { THERE, type Facts } from "../support/facts.ts";
import { load } from "../support/version.ts";
import type { Site } from "./site.ts";

const BASE = [
  ...["dataDir=/data", "clientPort=2181", "tickTime=2000", "initLimit=10", "syncLimit=5"],
  ...[1, 2, 3].map((id) => `server.${id}=zk${id}:2888:3888`),
];

/** Values to try. One that a key accepts, and that is not its default, shows the effect. */
const SAMPLES = {
  boolean: ["true", "false", "yes", "no"],
  integer: ["3", "7", "5000", "2000000"],
  number: ["0.5", "3"],
  text: ["sample", "127.0.0.1", "gz", "PEM", "TLSv1.2", "want", "observer", "3"],
};

/** These settings repeat the lines of the file, whether they have an effect or not. */
const ECHOES = /^(?:warnings|shown\w+|settings|settingSources)$/u;

/** A key that is accepted and has no effect. It shows that `ECHOES` is complete. */
const IDLE_LINE = "jute.maxbuffer.extrasize=7";

export async function observeConfigKeys({ version }: Site): Promise<Facts> {
  const config = await load<typeof Config>(version, "src/config/index.ts");
  const readFile = (path: string): string | null => (path.endsWith("myid") ? "1" : null);
  /** Returns the settings as text, or null if the line is refused. */
  const settingsWith = (line: string, isOwnFile: boolean): string | null => {
    const others = BASE.filter((each) => each.split("=")[0] !== line.split("=")[0]);
    const text = [...others, line].join("\n");
    try {
      const settings = config.parseServerConfig(text, "/zoo.cfg", readFile, { isOwnFile });
      const rest = Object.entries(settings).filter(([name]) => !ECHOES.test(name));
      return inspect(rest, { depth: null });
    } catch (error) {
      if (error instanceof config.ConfigError) return null;
      throw error;
    }
  };

  equal(settingsWith(IDLE_LINE, false), settingsWith("", false), `${IDLE_LINE} has an effect`);

  const facts: Facts = {};
  for (const key of config.CONFIG_KEYS) {
    const names = [key.name, ...(key.aliases ?? [])];
    const isUsed = (key.support ?? "used") === "used";
    // Lines with unknown keys are accepted too, so a prefix without effect needs no row.
    if (key.support === "noEffect" && key.name.endsWith("*")) continue;
    for (const name of names) {
      facts[name] = key.support === "refused" ? null : THERE;
      if (!isUsed) continue;
      facts[`${name}: is used`] = true;
      if (key.live !== undefined) facts[`${name}: is live`] = true;
      if (name.endsWith("*")) continue;
      for (const isOwnFile of [false, true]) {
        const plain = settingsWith("", isOwnFile);
        const results = SAMPLES[key.kind].map((one) => settingsWith(`${name}=${one}`, isOwnFile));
        const hasEffect = results.some((result) => result !== null && result !== plain);
        facts[`${name}: effect in ${isOwnFile ? "spec.config" : "zoo.cfg"}`] = hasEffect || null;
      }
    }
    // Other defaults are described in words.
    if (isUsed && /^(?:-?[\d.]+|true|false|yes|no)$/u.test(key.default ?? "")) {
      facts[`${key.name}: default`] = key.default;
    }
  }
  return facts;
}
