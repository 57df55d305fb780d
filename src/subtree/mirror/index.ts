/** Public API of `subtree/mirror/`: keeps a subtree copied to another ensemble. */
export { Handover } from "./handover.ts";
export { MirrorError } from "./mirror-error.ts";
export { createMirrorRegistry } from "./mirror-metrics.ts";
export type { ConflictPolicy, MirrorOptions } from "./mirror-options.ts";
export { MirrorStatus, type MirrorEvent } from "./mirror-status.ts";
export { Mirror } from "./mirror.ts";
export { PathFilter } from "./path-filter.ts";
export { readReport, type StoredReport } from "./read-report.ts";
export { describeProblem, isReserved } from "./state-format.ts";
export { stopMirror } from "./stop-mirror.ts";
export { StoredState } from "./stored-state.ts";
