/** Checks of the arguments that most recipes have. */
import { isRecord } from "../base/index.ts";
import { checkArgument, checkOptions, is } from "../client/index.ts";
import type { EnsembleClient, RequestOptions } from "../client/index.ts";

const isClient = is.where("a client returned by 'await connect(…)'", (value) => {
  return isRecord(value) && typeof value["getData"] === "function";
});

/** A limit, which may be `Infinity`. */
export const isLimit = is.where("a number above 0", (value) => {
  return typeof value === "number" && value > 0;
});

/** @throws ZkError `badArguments` */
export function checkClient(action: string, client: EnsembleClient): void {
  checkArgument(action, "client", client, isClient);
}

/** Checks the first two arguments of a recipe. @throws ZkError `badArguments` */
export function checkClientAndPath(action: string, client: EnsembleClient, path: string): void {
  checkClient(action, client);
  checkArgument(action, "path", path, is.path);
}

/** Returns the signal of a call that has no other option. @throws ZkError `badArguments` */
export function signalOf(action: string, options: RequestOptions): AbortSignal | undefined {
  checkOptions(action, options, { signal: is.signal });
  return options.signal;
}
