/** Invisible characters that can spoof text, and their visible escapes. */

/**
 * Matches a character that has no width, or that changes the order of the text around it. The
 * selector that gives an emoji its colours hides nothing.
 */
export const HIDDEN_CHARACTER =
  /(?!(?<=\p{Extended_Pictographic})\ufe0f)[\p{Cf}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}]/u;

const ALL_HIDDEN = new RegExp(HIDDEN_CHARACTER, "gu");

/** Returns the mark of a character, such as `\u{202e}`. */
export function markOf(character: string): string {
  return `\\u{${(character.codePointAt(0) ?? 0).toString(16)}}`;
}

/** Replaces each hidden character, by default with its mark. */
export function markHidden(text: string, mark = markOf): string {
  // The search is slow, and most bulk output is ASCII.
  if (!/\P{ASCII}/u.test(text)) return text;
  return text.replace(ALL_HIDDEN, (character) => mark(character));
}

/** Escapes what `JSON.stringify` leaves and terminals obey: DEL, C1 and hidden characters. */
export function escapeJson(json: string): string {
  if (!/[^ -~]/u.test(json)) return json;
  return markHidden(json, escapeUnits).replace(/\p{Cc}/gu, escapeUnits);
}

function escapeUnits(character: string): string {
  const units = character.split("").map((unit) => unit.charCodeAt(0).toString(16));
  return units.map((digits) => `\\u${digits.padStart(4, "0")}`).join("");
}
