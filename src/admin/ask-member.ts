/** Asks a member for its state. Every response from a discovered address is checked. */
import type { ServerAddress } from "../client/index.ts";
import { matchEnsemble, type EnsembleMatch, type QuorumConfig } from "../wire/index.ts";
import { askServer } from "./ask-word.ts";
import { identifyServer, type FindOptions } from "./identify-server.ts";
import { failure, memberOptions, type Answer, type AskOptions, type Member } from "./member.ts";
import type { ServerReport } from "./parse-words.ts";
import type { Seed } from "./place-members.ts";

/** Fails with `unconfirmed` unless the server proves to be in the ensemble that the user named. */
export async function askMember(
  member: Member,
  options: AskOptions,
): Promise<Answer<ServerReport>> {
  if (member.address === null) return failure("unreachable", "its client port is unknown; use -s");
  const answer = await askServer(member.address, memberOptions(member, options));
  if (!answer.ok || member.confirm === undefined) return answer;
  const match = await member.confirm(answer.value);
  if (match === "same") return answer;
  if (match === "other") return failure("unconfirmed", "a different server answers at its address");
  const unproven = failure("unconfirmed", "it is not confirmed to be in this ensemble");
  return { ...unproven, unprovenReport: answer.value };
}

/**
 * Returns the check for the address in the line of server `id`. One seed of the same ensemble
 * confirms the server there. It is another server only if no seed leaves a doubt.
 */
export function confirmAgainst(
  seeds: readonly Seed[],
  { id, address }: { readonly id: number | null; readonly address: ServerAddress },
  options: FindOptions,
): NonNullable<Member["confirm"]> {
  // Reading it may take a session.
  let lines: QuorumConfig | null = null;
  const compare = async (seed: Seed, found: ServerReport): Promise<EnsembleMatch> => {
    const named = await reportOfSeed(seed, options);
    if (named === undefined) return "other";
    const byIds = matchEnsemble({ ...named, config: null }, found);
    // Two sites may have the same lines, so these count only where servers serve without ids.
    if (byIds === "unproven" && named.mode !== null && found.mode !== null) {
      lines ??= found.config ?? (await identifyServer(address, options)).config;
      return matchEnsemble({ ...named, config: seed.config }, { ...found, config: lines });
    }
    // A member with a foreign disk differs from its own peers, and needs a diagnosis.
    const mayBeForeignDisk = byIds === "other" && [named, found].some(isRejectedByPeers);
    return mayBeForeignDisk ? "unproven" : byIds;
  };
  return async (found) => {
    const servesWithOtherId = found.mode !== null && found.id !== null && found.id !== id;
    if (servesWithOtherId) return "other";
    let isInDoubt = false;
    for (const seed of seeds) {
      const match = await compare(seed, found);
      if (match === "same") return "same";
      isInDoubt ||= match === "unproven";
    }
    return isInDoubt ? "unproven" : "other";
  };
}

/** Asks a seed again if it did not serve: it may have joined its ensemble since. */
async function reportOfSeed(seed: Seed, options: FindOptions): Promise<ServerReport | undefined> {
  if (seed.report?.mode !== null) return seed.report;
  const again = await askServer(seed.address, options);
  return again.ok ? again.value : seed.report;
}

function isRejectedByPeers({ causes }: ServerReport): boolean {
  return causes.some(({ code }) => code === "wrong-ensemble" || code === "other-branch");
}
