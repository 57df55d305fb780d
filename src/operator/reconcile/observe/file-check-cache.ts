/**
 * Remembers why the members of one ensemble could not start, so that most reconciles need not read
 * the user's Secrets. It keeps none of their content.
 */
import type { Ensemble } from "../../api/index.ts";
import {
  findFileProblems,
  readStartupFiles,
  type MemberNeeds,
} from "../../member-file-problems.ts";
import { readAddedSources } from "../../objects/added-sources.ts";
import { hashOf } from "../../objects/applied-children.ts";
import type { ClusterReader } from "../../objects/cluster-reader.ts";

/** Cache lifetimes: after a problem, and otherwise. */
const PROBLEM_TTL_MS = 5_000;
const TTL_MS = 60_000;

export interface FileReading {
  readonly fresh: ClusterReader;
  readonly nowMs: number;
  /** Whether to rely on nothing that is remembered. */
  readonly isFresh: boolean;
}

export interface FileCheck {
  /** A sentence for each problem. */
  readonly problems: readonly string[];
  /** A digest of what members read only at startup; absent if there is no such content. */
  readonly startupDigest?: string;
}

export class FileCheckCache {
  #last: FileCheck = { problems: [] };
  #cacheKey = "";
  #readMs = -Infinity;

  /** @throws KubeError */
  async check(
    ensemble: Ensemble,
    needs: MemberNeeds,
    { fresh, nowMs, isFresh }: FileReading,
  ): Promise<FileCheck> {
    const { config, podTemplate } = ensemble.spec;
    // The needs are part of it, because members may get a new key before the operator has seen it.
    const cacheKey = JSON.stringify([config, podTemplate, needs]);
    const ageMsMax = this.#last.problems.length > 0 ? PROBLEM_TTL_MS : TTL_MS;
    if (isFresh || cacheKey !== this.#cacheKey || nowMs - this.#readMs >= ageMsMax) {
      const { namespace } = ensemble.metadata;
      const { problems, find, frozen } = await readAddedSources(namespace, podTemplate, fresh);
      const content = [...frozen, ...readStartupFiles(config, find)];
      this.#last = {
        problems: problems.length > 0 ? problems : findFileProblems(config, needs, find),
        ...(content.length > 0 && { startupDigest: hashOf(content) }),
      };
      this.#cacheKey = cacheKey;
      this.#readMs = nowMs;
    }
    return this.#last;
  }
}
