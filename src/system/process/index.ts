/** Public API of `system/process/`: the signals, streams, log and engine of this process. */
export { checkArguments } from "./check-arguments.ts";
export { findInheritedDescriptors } from "./inherited-descriptors.ts";
export { onRelayedSignal } from "./relayed-signals.ts";
export { releaseStreams } from "./release-streams.ts";
export { behaveAsServer, hideExperimentalWarnings, onStopSignal } from "./server-process.ts";
export { StandardStreams } from "./standard-streams.ts";
export { tuneEngine } from "./tune-engine.ts";
export type { ClosableLogger, LoggerOptions } from "./winston-logger.ts";
