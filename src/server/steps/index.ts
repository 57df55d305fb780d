/** Public API of `server/steps/`: reports and searches that share a part of each turn. */
export { AnswerSender } from "./answer-sender.ts";
export { HTTP_READER_MS_MAX, readerOf } from "./http-reader.ts";
export { StepRunner } from "./step-runner.ts";
