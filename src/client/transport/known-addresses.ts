/** Looks up names, and answers with their last addresses while the DNS server does not. */
import { lookup, type LookupAddress, type LookupOptions } from "node:dns";
import { errnoOf } from "../../base/index.ts";

/** A resolver waits for a silent server longer than a client waits for a connection. */
const LOOKUP_MS_MAX = 1000;

/** The name that was resolved longest ago is forgotten first. */
const NAMES_MAX = 1000;

type Answer = (error: NodeJS.ErrnoException | null, found: readonly LookupAddress[]) => void;

/** Shared by all clients of the process, as the resolver is. */
const known = new Map<string, readonly LookupAddress[]>();

/** Calls `answer` once. */
export function lookUpOrRecall(host: string, options: LookupOptions, answer: Answer): void {
  const key = `${options.family ?? 0} ${host}`;
  const last = known.get(key);
  let isAnswered = false;
  const answerOnce: Answer = (error, found) => {
    if (isAnswered) return;
    isAnswered = true;
    answer(error, found);
  };
  const timer = last && setTimeout(() => answerOnce(null, last), LOOKUP_MS_MAX);
  lookup(host, { ...options, all: true }, (error, found) => {
    clearTimeout(timer);
    if (error === null) remember(key, found);
    // The address of a name that no longer exists may belong to another server by now.
    else if (errnoOf(error) === "ENOTFOUND") known.delete(key);
    const recalled = error === null ? undefined : known.get(key);
    if (recalled === undefined) answerOnce(error, found);
    else answerOnce(null, recalled);
  });
}

function remember(key: string, found: readonly LookupAddress[]): void {
  known.delete(key);
  known.set(key, found);
  const [oldest = key] = known.keys();
  if (known.size > NAMES_MAX) known.delete(oldest);
}
