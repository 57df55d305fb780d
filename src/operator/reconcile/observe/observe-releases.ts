/**
 * Finds the members that run a release older than the previous one. A member's own answer decides.
 * For one that is silent, these do, in order: the answer of a member with the same image, the
 * status, and the tag of the image.
 */
import { isOutsideSupportWindow, nameRelease } from "../../../base/index.ts";
import { templateOf, type KubeObject } from "../../../kube/index.ts";
import { isOldImage, tagOf } from "../../image-tags.ts";
import { componentOf, sidsOf } from "../../plan/ensemble-view.ts";
import { readRecord } from "../../plan/record.ts";
import type { LiveSets } from "../children/desired-children.ts";
import type { Subject } from "../children/live-children.ts";
import { memberContainerOf, observeSet } from "./observe-pods.ts";

/**
 * Returns the release of each such member, by id.
 *
 * @param answers - the releases that members have reported, by id.
 */
export function findOldReleases(
  { ensemble, defaultImage }: Subject,
  answers: ReadonlyMap<number, string>,
  pods: ReadonlyMap<number, KubeObject>,
  sets: LiveSets,
): Map<number, string> {
  const imageOf = (sid: number): string =>
    memberContainerOf(pods.get(sid) ?? templateOf(sets[componentOf(sid)]))?.image ?? "";
  const byImage = new Map([...answers].map(([sid, release]) => [imageOf(sid), release]));
  const oldReleaseOf = (sid: number): string | undefined => {
    const image = imageOf(sid);
    const answer = answers.get(sid) ?? byImage.get(image);
    if (answer !== undefined)
      return isOutsideSupportWindow(answer) ? nameRelease(answer) : undefined;
    const recorded = ensemble.status?.members?.find(({ id }) => id === sid)?.oldRelease;
    return recorded ?? (isOldImage(image, defaultImage) ? tagOf(image) : undefined);
  };
  // A member without a pod counts as long as its StatefulSet would create one.
  const sizeOf = (set: KubeObject | undefined): number => (set ? observeSet(set).replicas : 0);
  const sizes = { members: sizeOf(sets.members), observers: sizeOf(sets.observers) };
  const old = new Map<number, string>();
  for (const sid of [...pods.keys(), ...sidsOf(sizes, readRecord(ensemble).firstSid)]) {
    const release = oldReleaseOf(sid);
    if (release !== undefined) old.set(sid, release);
  }
  return old;
}
