/**
 * Refuses a one-time copy into an empty target before its first write, if it would exceed the
 * tenant's quota. Other runs copy what fits and report the rest, because the source goes on
 * changing, or conflicts decide what is written.
 */
import { walkSubtree } from "../../client/walk-subtree.ts";
import { childrenOf, orNull } from "../../recipes/index.ts";
import { checkTenantQuota, type Growth } from "../rules/index.ts";
import { SubtreeError } from "../subtree-error.ts";
import { pathAt } from "../subtree-format.ts";
import type { CopierParts } from "./copier.ts";
import { MirrorError } from "./mirror-error.ts";
import type { Side } from "./mirror-options.ts";
import { statOf } from "./origin.ts";

/** @throws MirrorError `conflict` */
export async function checkRoom(source: Side, parts: CopierParts): Promise<void> {
  const { target, options } = parts;
  const limits = target.tenants.reportAt(target.root)?.limits;
  if (!options.isOnce || (limits?.znodes ?? limits?.bytes ?? null) === null) return;
  const root = await statOf(target.client, target.root);
  if (root !== null && root.numChildren > 0) return;
  try {
    await checkTenantQuota(target, measure(source, parts, { hasRoot: root !== null }));
  } catch (cause) {
    if (!(cause instanceof SubtreeError)) throw cause;
    throw new MirrorError("conflict", cause.message, { cause });
  }
}

async function* measure(
  { client, root }: Side,
  { target, reader }: CopierParts,
  { hasRoot }: { readonly hasRoot: boolean },
): AsyncGenerator<Growth[]> {
  const found: Growth[] = [];
  const visit = async (subpath: string): Promise<string[]> => {
    const path = pathAt(root, subpath);
    const stat = reader.covers(subpath) ? await statOf(client, path) : null;
    if (stat?.ephemeralOwner !== 0n) return [];
    if (subpath !== "" || !hasRoot) {
      found.push({ path: pathAt(target.root, subpath), znodes: 1, bytes: stat.dataLength });
    }
    if (stat.numChildren === 0) return [];
    const names = await orNull(childrenOf(client, path, {}), "noAuth");
    return names?.map((name) => `${subpath}/${name}`) ?? [];
  };
  const walk = walkSubtree([""], visit, { order: "depthFirst" });
  while ((await walk.next()).done !== true) yield found.splice(0);
}
