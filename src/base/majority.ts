/** The definition of a majority, for servers, the operator and the tools. */

/** Whether `part` is more than half of `whole`. Both are counts, or both are weights. */
export function isMajority(part: number, whole: number): boolean {
  return part * 2 > whole;
}
