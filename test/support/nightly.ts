/** `.ci/nightly` sets ENSEMBLE_NIGHTLY. Some tests then repeat more, or also judge durations. */
export const IS_NIGHTLY = process.env["ENSEMBLE_NIGHTLY"] === "1";
