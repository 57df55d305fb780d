/** Keeps a component up to date with a call that only reads. */
import { useEffect, useState } from "preact/hooks";
import type { CallName } from "../../api/calls.ts";
import { Failure, request, type Input, type Result } from "./request.ts";

export interface CallState<Value> {
  /** The last result. It stays during a failure, and until a new input has its own. */
  readonly result: Value | undefined;
  /** True if the result belongs to the present input. */
  readonly isCurrent: boolean;
  /** When the result arrived, if its refresh has failed or is overdue; otherwise null. */
  readonly staleSinceMs: number | null;
  readonly failure: Failure | undefined;
  readonly reload: () => void;
}

interface State<Value> {
  readonly result?: Value;
  readonly key?: string;
  readonly arrivedMs?: number;
  readonly failure?: Failure;
}

const RETRY_MS = 1000;
/** A call takes a few seconds at most, so a longer silence means that something hangs. */
const OVERDUE_MS = 10_000;
const transientCodes: readonly Failure["code"][] = ["notServing", "unreachable", "notLoggedIn"];

/**
 * Sends the call whenever its input changes, and again after a transient failure. A hidden tab
 * ends its streams, so that it costs the ensemble nothing.
 *
 * @param input - null sends nothing.
 * @param everyMs - the pause before the call is repeated. A stream needs none.
 */
export function useCall<Name extends CallName>(
  name: Name,
  input: Input<Name> | null,
  { everyMs }: { readonly everyMs?: number } = {},
): CallState<Result<Name>> {
  const key = JSON.stringify([name, input]);
  const [state, setState] = useState<State<Result<Name>>>({});
  const [reloads, setReloads] = useState(0);
  useEffect(() => {
    if (input === null) return undefined;
    let stop = new AbortController();
    let timer: ReturnType<typeof setTimeout> | undefined;
    let isDone = false;
    const ask = async ({ signal }: AbortController): Promise<void> => {
      let pauseMs = everyMs;
      try {
        for await (const result of request(name, input, signal)) {
          if (!signal.aborted) setState({ result, key, arrivedMs: Date.now() });
        }
      } catch (error) {
        const failure = Failure.of(error);
        if (!signal.aborted) setState((before) => ({ ...before, failure }));
        if (transientCodes.includes(failure.code)) pauseMs ??= RETRY_MS;
      }
      if (signal.aborted) return;
      if (pauseMs === undefined) isDone = true;
      else timer = setTimeout(() => void ask(stop), pauseMs);
    };
    const pause = (): void => {
      stop.abort();
      clearTimeout(timer);
    };
    const restart = (): void => {
      pause();
      stop = new AbortController();
      if (!document.hidden && !isDone) void ask(stop);
    };
    restart();
    document.addEventListener("visibilitychange", restart);
    return () => {
      pause();
      document.removeEventListener("visibilitychange", restart);
    };
  }, [key, everyMs, reloads]);
  const { result, failure, arrivedMs = null } = state;
  const isOverdue = useIsOverdue(arrivedMs, input === null ? undefined : everyMs);
  return {
    result,
    failure,
    isCurrent: state.key === key,
    staleSinceMs: isOverdue || failure !== undefined ? arrivedMs : null,
    reload: () => setReloads((n) => n + 1),
  };
}

/** True if a repeated call has had no result for too long, as in a tab that was hidden. */
function useIsOverdue(arrivedMs: number | null, everyMs: number | undefined): boolean {
  const [overdue, setOverdue] = useState<number>();
  useEffect(() => {
    if (arrivedMs === null || everyMs === undefined) return undefined;
    const leftMs = arrivedMs + everyMs + OVERDUE_MS - Date.now();
    const timer = setTimeout(() => setOverdue(arrivedMs), leftMs);
    return () => clearTimeout(timer);
  }, [arrivedMs, everyMs]);
  return overdue === arrivedMs;
}
