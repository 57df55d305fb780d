/** Schemas of the values that exports and archives share. A message is the end of "expected …". */
import * as v from "valibot";

const A_ZXID = "a zxid such as 0x100000001";

export const ZXID_TEXT = v.message(v.pipe(v.string(), v.regex(/^0x[0-9a-f]{1,16}$/u)), A_ZXID);

export const ZXID = v.pipe(ZXID_TEXT, v.toBigint());

/** A date as text, read as ms since 1970. */
export const TIME = v.message(v.pipe(v.string(), v.transform(Date.parse), v.number()), "a time");
