/** Public API of `base/`: helpers that every other directory may use. */
export {
  PORT_MAX,
  formatAddress,
  formatHost,
  isLoopback,
  isWildcard,
  parsePort,
} from "./addresses.ts";
export { assert, assertDefined } from "./assert.ts";
export { capitalise } from "./capitalise.ts";
export { isFuture, type Clock } from "./clock.ts";
export { LINE_END, TextError, decodeLossy, decodeText, markedEncoding } from "./decode-text.ts";
export { refuseNull, textDecoderFor, toUtf8 } from "./decode-text.ts";
export {
  derBounds,
  encodeDer,
  formatDerTime,
  parseDerTime,
  readDer,
  type DerField,
} from "./der.ts";
export { errnoOf } from "./errno-of.ts";
export { CodedError, EnsembleError, messageOf, toError, wrongValue } from "./errors.ts";
export type { ErrorKind } from "./errors.ts";
export { Fifo } from "./fifo.ts";
export { formatErrors } from "./format-errors.ts";
export { withContext, type ContextFlags } from "./kubectl-context.ts";
export { KeyedQueue } from "./keyed-queue.ts";
export { SessionMap } from "./session-map.ts";
export { shellWord } from "./shell-word.ts";
export { SUBJECT_KEYWORDS, escapeSubjectValue } from "./subject-syntax.ts";
export { hashText } from "./hash-text.ts";
export { HIDDEN, hideSecrets } from "./hide-secrets.ts";
export { HIDDEN_CHARACTER, escapeJson, markHidden, markOf } from "./hidden-characters.ts";
export { addressMatches, isAddressRange } from "./ip-address.ts";
export { isRecord, parseJson, parseRecord, type DeepReadonly } from "./json.ts";
export { findJsonExcess, findYamlExcess, formatLimit } from "./limits.ts";
export { nullLogger, type LogFields, type Logger } from "./logger.ts";
export { isMajority } from "./majority.ts";
export { toDocsCommand } from "./docs-command.ts";
export { nearestName } from "./nearest-name.ts";
export { findAmbiguousUnit, parseRetention } from "./parse-retention.ts";
export { parseDuration, parseTime } from "./parse-time.ts";
export { randomInt, seededRandom, type Random } from "./random.ts";
export { nextRate, type Rate } from "./rate.ts";
export { PREVIOUS_RELEASE, isOutsideSupportWindow, nameRelease, releaseOf } from "./releases.ts";
export { SampledTimer } from "./sampled-timer.ts";
export { ascending, finishSteps, forEachInSteps, groupInSteps } from "./steps.ts";
export { listInSteps, mapInSteps, sortInSteps } from "./steps.ts";
export type { Stepped, Steps, Stream } from "./steps.ts";
export {
  describeStreak,
  extendStreak,
  hasTimedOut,
  isWorthLogging,
  type Streak,
} from "./streak.ts";
export { Summary } from "./summary.ts";
export { countOf, formatBytes, formatCount, formatDuration, orDash } from "./units.ts";
