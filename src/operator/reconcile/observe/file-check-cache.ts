/**
 * Remembers why the members of one ensemble could not start, so that most reconciles need not read
 * the user's Secrets. It keeps none of their content.
 */
import type { Ensemble } from "../../api/index.ts";
import { findFileProblems, type MemberNeeds } from "../../member-file-problems.ts";
import type { ClusterReader } from "../../objects/cluster-reader.ts";
import { readAddedSources } from "./added-sources.ts";

/** Cache lifetimes: after a problem, and otherwise. */
const PROBLEM_TTL_MS = 5_000;
const TTL_MS = 60_000;

export interface FileReading {
  readonly fresh: ClusterReader;
  readonly nowMs: number;
  /** Whether to rely on nothing that is remembered. */
  readonly isFresh: boolean;
}

export class FileCheckCache {
  #problems: readonly string[] = [];
  #cacheKey = "";
  #readMs = -Infinity;

  /** Returns a sentence for each problem. @throws KubeError */
  async problemsOf(
    ensemble: Ensemble,
    needs: MemberNeeds,
    { fresh, nowMs, isFresh }: FileReading,
  ): Promise<readonly string[]> {
    const { config, podTemplate } = ensemble.spec;
    // The needs are part of it, because members may get a new key before the operator has seen it.
    const cacheKey = JSON.stringify([config, podTemplate, needs]);
    const ageMsMax = this.#problems.length > 0 ? PROBLEM_TTL_MS : TTL_MS;
    if (isFresh || cacheKey !== this.#cacheKey || nowMs - this.#readMs >= ageMsMax) {
      const { problems, find } = await readAddedSources(ensemble, fresh);
      this.#problems = problems.length > 0 ? problems : findFileProblems(config, needs, find);
      this.#cacheKey = cacheKey;
      this.#readMs = nowMs;
    }
    return this.#problems;
  }
}
