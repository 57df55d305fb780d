/** Prepares a target, and rejects one that overlaps its source or another mirror's target. */
import { randomUUID } from "node:crypto";
import { hasCode } from "../../client/index.ts";
import { childrenOf } from "../../recipes/index.ts";
import { openAcl, parentPath, type Acl } from "../../wire/index.ts";
import { hasNode, isHidden } from "../read-subtree.ts";
import { FILL_PERMS, opens, type Target } from "../rules/index.ts";
import { overlap } from "../subtree-format.ts";
import { MirrorError } from "./mirror-error.ts";
import type { Side, Sides } from "./mirror-options.ts";
import { STATES_PATH, type Origin } from "./state-format.ts";
import { StoredState, ensureStatesPath, targetOf } from "./stored-state.ts";

/**
 * @param checkNew may refuse a mirror that has no state yet. A refused one must leave none, which
 *     would keep others from its target.
 * @throws MirrorError `usage` for an overlap; `state` for a lack of permission.
 */
export async function prepareTarget(
  sides: Sides & { readonly target: Target },
  origin: Origin,
  checkNew: () => Promise<void>,
): Promise<StoredState> {
  const { source, target } = sides;
  await ensureStatesPath(target).catch((error: unknown) => {
    if (!hasCode(error, "noAuth")) throw error;
    const why = "it needs the CREATE permission on '/', or a superuser if the target has closeRoot";
    const command = `ensemble shell create ${STATES_PATH} '' sasl:TENANT:cdr`;
    const advice = `Have it created for the identity in --target-auth-file, as in: ${command}`;
    throw new MirrorError(
      "state",
      `Cannot create '${STATES_PATH}' at the target: ${why}.\n${advice}`,
    );
  });
  try {
    if (overlap(source.root, target.root) && (await isOneEnsemble(sides))) {
      const what = `Cannot mirror '${source.root}' into itself at '${target.root}'`;
      throw new MirrorError("usage", `${what}: expected another ensemble, or a separate subtree`);
    }
    await refuseOtherMirrors(target);
    if (!(await StoredState.exists(target))) await checkNew();
    const state = await StoredState.ensure(target, origin);
    // Another mirror may have begun at the same moment.
    await refuseOtherMirrors(target);
    return state;
  } catch (error) {
    if (!hasCode(error, "noAuth")) throw error;
    const expected = "pass credentials with the permissions cdr on it in --target-auth-file";
    throw new MirrorError("state", `Cannot write '${STATES_PATH}' at the target: ${expected}`);
  }
}

/** Returns the missing znodes above the target, parents first. */
export async function missingParents({ client, root }: Side): Promise<string[]> {
  const paths: string[] = [];
  for (let path = parentPath(root); !(await hasNode(client, path)); path = parentPath(path)) {
    paths.unshift(path);
  }
  return paths;
}

/**
 * Returns the ACL of a missing parent. It decides who can delete and replace the copy, so it is
 * that of the copy's root if that is less public, and otherwise that of the znode above.
 */
export async function parentAcl(
  target: Target,
  path: string,
  rootAcl: readonly Acl[],
): Promise<readonly Acl[]> {
  const { writer } = target;
  const withWriter = (acl: readonly Acl[]): readonly Acl[] =>
    acl.length > 0 && writer.may(acl, FILL_PERMS) ? acl : [...acl, writer.entry];
  const own = withWriter(rootAcl.filter((entry) => !isHidden(entry)));
  const above = withWriter(await target.aclLike(parentPath(path)));
  if (opens(own, above) && !opens(above, own)) return own;
  // Servers that fill in the ACL above also know the entries that are hidden from this client.
  const { kept } = await target.storedAcls([{ path, acl: openAcl }], { allowsOpen: false });
  return kept.has(path) ? openAcl : above;
}

/** Addresses prove nothing, so this writes a node at the target and looks for it at the source. */
async function isOneEnsemble({ source, target }: Sides): Promise<boolean> {
  const path = `${STATES_PATH}/probe-${randomUUID()}`;
  await target.client.create(path, "", { mode: "ephemeral" });
  const [, stat] = await Promise.all([source.client.sync(), source.client.exists(path)]);
  await target.client.delete(path);
  return stat !== null;
}

async function refuseOtherMirrors({ client, root }: Side): Promise<void> {
  for (const name of await childrenOf(client, STATES_PATH, {})) {
    const other = targetOf(name);
    if (other === null || other === root || !overlap(other, root)) continue;
    const what = `Cannot mirror into '${root}': it overlaps '${other}', another mirror's target`;
    const advice = `If that mirror is no longer used, delete '${STATES_PATH}/${name}'`;
    throw new MirrorError("usage", `${what}.\n${advice}`);
  }
}
