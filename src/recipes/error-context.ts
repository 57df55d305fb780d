/** Rewrites errors to name the recipe call instead of the underlying request. */
import { MultiError, ZkError } from "../client/index.ts";

/** Runs `step`, and throws its error as `asErrorOf` returns it. */
export async function withErrorContext<T>(
  action: string,
  path: string,
  signal: AbortSignal | undefined,
  step: () => Promise<T>,
): Promise<T> {
  try {
    return await step();
  } catch (error) {
    throw error instanceof ZkError ? asErrorOf(action, path, signal, error) : error;
  }
}

/**
 * Returns an error with the code and reason of `error`, and with this action and path. The signal's
 * reason stays as it is. A `MultiError` stays one.
 */
export function asErrorOf(
  action: string,
  path: string,
  signal: AbortSignal | undefined,
  error: ZkError,
): ZkError {
  if (error === signal?.reason) return error;
  const { code, reason, outcomeUnknown } = error;
  const named = ZkError.because(code, action, { path, reason, outcomeUnknown, cause: error });
  if (!(error instanceof MultiError)) return named;
  Object.setPrototypeOf(named, MultiError.prototype);
  const { name, failedIndex, codes } = error;
  return Object.assign(named, { name, failedIndex, codes });
}
