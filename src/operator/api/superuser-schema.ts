/** The schema of `spec.superuser`. It has no defaults: an older operator refuses unknown fields. */
import { intRange, strictObject } from "./fields.ts";

export const SUPERUSER_OVERLAP_SECONDS = 300;

export const SUPERUSER_SCHEMA = strictObject("The password in the Secret NAME-admin.", {
  passwordGeneration: intRange("Raise it to rotate the password; 1 by default.", [1, 0x7fffffff]),
  overlapSeconds: intRange(
    `How long the previous password works after a rotation; ${SUPERUSER_OVERLAP_SECONDS} by ` +
      "default. It always works until no archiver or backup needs it.",
    [0, 365 * 86_400],
  ),
});
