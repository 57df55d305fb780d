/** Schemas of the values that several answers have. */
import * as v from "valibot";

/** A server's 64-bit numbers arrive as bigints when they are beyond the safe integers. */
export const number = v.pipe(v.union([v.number(), v.bigint()]), v.transform(Number));
export const whole = v.pipe(number, v.safeInteger());
export const text = v.string();
export const flag = v.boolean();

/** The warnings about a configuration. A server of 0.1.0 has only their messages. */
export const codedWarnings = v.optional(
  v.array(v.object({ code: text, message: text, key: v.nullable(text), remark: text })),
);

export function warningsIn(
  coded: v.InferOutput<typeof codedWarnings>,
  messages: readonly string[],
) {
  return (
    coded ?? messages.map((message) => ({ code: "unknown", message, key: null, remark: message }))
  );
}
