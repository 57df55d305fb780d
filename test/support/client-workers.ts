/** With `ENSEMBLE_TEST_WORKERS=N`, the servers that tests lay out have N workers for clients. */

const count = process.env["ENSEMBLE_TEST_WORKERS"];

/** A line for the start of a `zoo.cfg`; empty without the variable. */
export const WORKERS_LINE = count === undefined ? "" : `ensemble.clientWorkers=${count}\n`;
