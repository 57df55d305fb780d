/** Schemas of the values that several answers have. */
import * as v from "valibot";

/** A server's 64-bit numbers arrive as bigints when they are beyond the safe integers. */
export const number = v.pipe(v.union([v.number(), v.bigint()]), v.transform(Number));
export const whole = v.pipe(number, v.safeInteger());
export const text = v.string();
export const flag = v.boolean();

/** The warnings about a configuration. */
export const codedWarnings = v.array(
  v.object({ code: text, message: text, key: v.nullable(text), remark: text }),
);
