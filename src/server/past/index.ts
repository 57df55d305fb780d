/** Public API of `server/past/`: the last samples and events of a server, kept in memory. */
export { EventRing } from "./event-ring.ts";
export { PastRecorder } from "./past-recorder.ts";
export { SAMPLE_SECONDS_MAX, SampleRing } from "./sample-ring.ts";
