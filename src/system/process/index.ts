/** Public API of `system/process/`: the signals, streams and log of this process. */
export { checkArguments, checkVariables } from "./check-encoding.ts";
export { endBySignal } from "./end-by-signal.ts";
export { findInheritedDescriptors } from "./inherited-descriptors.ts";
export { onRelayedSignal } from "./relayed-signals.ts";
export { releaseStreams } from "./release-streams.ts";
export { behaveAsServer, hideExperimentalWarnings, onStopSignal } from "./server-process.ts";
export { StandardStreams } from "./standard-streams.ts";
export type { ClosableLogger, LoggerOptions } from "./winston-logger.ts";
