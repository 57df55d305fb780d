/** Keeps a component up to date with a call that only reads. */
import { useEffect, useState } from "preact/hooks";
import type { CallName } from "../../api/calls.ts";
import { Failure, request, type Input, type Result } from "./request.ts";

export interface CallState<Value> {
  /** The last result. It stays during a failure, and until a new input has its own. */
  readonly result: Value | undefined;
  /** True if the result belongs to the present input. */
  readonly isCurrent: boolean;
  readonly failure: Failure | undefined;
  readonly reload: () => void;
}

const RETRY_MS = 1000;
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
  const [state, setState] = useState<{ result?: Result<Name>; key?: string; failure?: Failure }>(
    {},
  );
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
          if (!signal.aborted) setState({ result, key });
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
  const { result, failure } = state;
  return { result, failure, isCurrent: state.key === key, reload: () => setReloads((n) => n + 1) };
}
