/** Public API of `server/history/`: the last samples and events of a server, kept in memory. */
export { EventRing } from "./event-ring.ts";
export { HistoryRecorder } from "./history-recorder.ts";
export { SAMPLE_SECONDS_MAX, SampleRing } from "./sample-ring.ts";
