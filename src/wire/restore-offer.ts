/** The names that a restore pod shares with the operator and the members, who ask it over HTTP. */

/** The operator sends this header, so that it is not taken for a member. */
export const RECORDED_HEADER = "ensemble-recorded";

/** The path at which a founder asks whether it may start empty. It reveals no data. */
export const VERDICT_PATH = "/empty";
