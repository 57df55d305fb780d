/** Remembers the releases of one ensemble's members. A restart changes the member's pod. */
import type { KubeObject } from "../../kube/index.ts";
import type { EnsembleTarget } from "./member-access.ts";

type Releases = ReadonlyMap<number, string>;

export class ReleaseCache {
  /** By server id, with the resourceVersion of the pod. */
  readonly #known = new Map<number, { readonly release: string; readonly version: string }>();

  clear(): void {
    this.#known.clear();
  }

  /** Returns the releases by id. Asks only members that have not answered in their present pod. */
  async read(
    target: EnsembleTarget,
    pods: ReadonlyMap<number, KubeObject>,
    ask: (unknown: EnsembleTarget) => Promise<Releases>,
  ): Promise<Releases> {
    const versionOf = (sid: number): string => pods.get(sid)?.metadata.resourceVersion ?? "";
    for (const [sid, { version }] of this.#known) {
      if (version !== versionOf(sid)) this.#known.delete(sid);
    }
    const members = target.members.filter(({ sid }) => !this.#known.has(sid));
    for (const [sid, release] of await ask({ ...target, members })) {
      this.#known.set(sid, { release, version: versionOf(sid) });
    }
    return new Map([...this.#known].map(([sid, { release }]) => [sid, release]));
  }
}
