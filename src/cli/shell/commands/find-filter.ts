/** Reads the conditions of `find`, such as `--bytes '>500k'`, and combines them into one test. */
import { wrongValue } from "../../../base/index.ts";
import type { ScannedNode } from "../../../recipes/index.ts";
import { baseName } from "../../../wire/index.ts";
import { readDuration } from "../../shared/option-values.ts";

type Test<Value> = (value: Value) => boolean;

const factors: Readonly<Record<string, number>> = { "": 1, k: 1e3, m: 1e6, g: 1e9 };

/** Returns a test that all given conditions must pass. @throws EnsembleError `usage` */
export function readFilter(flags: ReadonlyMap<string, string>, nowMs: number): Test<ScannedNode> {
  const tests = [...flags].flatMap(([flag, text]): Test<ScannedNode>[] => {
    const compare = (read: typeof readAmount, valueOf: (node: ScannedNode) => number) => {
      const fits = readComparison(flag, text, read);
      return [(node: ScannedNode) => fits(valueOf(node))];
    };
    switch (flag) {
      case "--name": {
        const pattern = readPattern(text);
        return [({ path }) => pattern.test(baseName(path))];
      }
      case "--children":
        return compare(readAmount, ({ stat }) => stat.numChildren);
      case "--bytes":
        return compare(readAmount, ({ stat }) => stat.dataLength);
      case "--age":
        if (!/^[<>]/u.test(text)) throw wrongValue(flag, text, "a limit such as '>7d' or '<10m'");
        return compare(readDuration, ({ stat }) => nowMs - stat.mtimeMs);
      case "--ephemeral":
        return [({ stat }) => stat.ephemeralOwner !== 0n];
      case "--owner":
        if (!/^0x[\da-f]{1,16}$/iu.test(text)) throw wrongValue(flag, text, "a session id, 0x…");
        return [({ stat }) => BigInt.asUintN(64, stat.ephemeralOwner) === BigInt(text)];
      default:
        return [];
    }
  });
  return (node) => tests.every((test) => test(node));
}

/** In a pattern, `*` stands for any text and `?` for one character. */
function readPattern(text: string): RegExp {
  if (text.includes("/")) throw wrongValue("--name", text, "a name without '/', such as 'lock-*'");
  const plain = text.replaceAll(/[$()+.[\\\]^{|}]/gu, "\\$&");
  const [first = "", ...others] = plain.replaceAll("?", ".").split(/\*+/u);
  const last = others.pop();
  // The lookahead pins each inner part to its first match, which prevents backtracking.
  const inner = others.map((part, index) => `(?=(.*?${part}))(?:\\${index + 1})`).join("");
  return new RegExp(`^${first}${inner}${last === undefined ? "" : `.*${last}`}$`, "su");
}

function readComparison(flag: string, text: string, read: typeof readAmount): Test<number> {
  const [, sign = "", amount = ""] = /^([<>]?=?)\s*(\S.*)?$/su.exec(text) ?? [];
  const limit = read(flag, amount);
  return (value) => {
    if (value === limit) return sign === "" || sign.endsWith("=");
    return sign.startsWith(value > limit ? ">" : "<");
  };
}

function readAmount(flag: string, text: string): number {
  const [, digits, unit = ""] = /^(\d+(?:\.\d+)?) ?([kmg]?)b?$/u.exec(text.toLowerCase()) ?? [];
  if (digits !== undefined) return Math.round(Number(digits) * factors[unit]!);
  throw wrongValue(flag, text, "a number such as '>10000', '<=500k' or 0");
}
