/**
 * fast-check with a fixed seed, so that a commit always gets the same verdict. Set
 * ENSEMBLE_PROPERTY_SEED to try other cases.
 */
import * as fc from "fast-check";

const text = process.env["ENSEMBLE_PROPERTY_SEED"] ?? "1";
if (!/^-?\d+$/u.test(text)) {
  throw new RangeError(`Invalid ENSEMBLE_PROPERTY_SEED: expected an integer, found '${text}'`);
}
fc.configureGlobal({ seed: Number(text) });

export { fc };
