/** Finds limits on the size of messages that differ, and nodes that come close to them. */
import { formatBytes, formatCount } from "../../../base/index.ts";
import { LIMITS } from "../../../health/index.ts";
import { DEFAULT_JUTE_MAX_BYTES } from "../../../wire/index.ts";
import { error, gap, given, optional, subjectsOf, warning } from "../check.ts";
import type { Check, Outcome } from "../check.ts";
import type { Facts, LargeNode } from "../facts.ts";
import { propertiesOf, textOf } from "../settings.ts";

export const tooLarge: Check = {
  name: "too-large",
  passMessage: "all servers have the same jute.maxbuffer, and no znode is close to it",
  run: (facts) => {
    const limits = limitsOf(facts);
    const limit = limits.size === 0 ? DEFAULT_JUTE_MAX_BYTES : Math.min(...limits.keys());
    return [
      ...compareLimits(limits),
      ...subjectsOf(facts).flatMap((one) => given(one, propertiesOf(one), () => [])),
      ...given([], facts.tree, ({ largest, gaps }) => [
        ...largest.flatMap((node) => evaluateNode(node, limit, limits.size > 0)),
        ...gaps.map((missing) => gap([], missing)),
      ]),
    ];
  },
};

type Limits = ReadonlyMap<number, readonly { readonly name: string }[]>;

function limitsOf(facts: Facts): Limits {
  const known = subjectsOf(facts).flatMap((subject) => {
    const { name } = subject;
    const settings = optional(propertiesOf(subject));
    return settings ? { name, limit: Number(textOf(settings, "jute.maxbuffer")) } : [];
  });
  return Map.groupBy(known, ({ limit }) => limit);
}

function compareLimits(limits: Limits): Outcome[] {
  const highest = Math.max(...limits.keys());
  return [...limits].flatMap(([limit, subjects]) => {
    if (limit === highest) return [];
    const problem = `jute.maxbuffer is ${limit} here, but ${highest} on others`;
    const fix = `Start all servers and clients with -Djute.maxbuffer=${highest}`;
    return error(subjects, `${problem}: a large write can drop this server from the quorum`, fix);
  });
}

function evaluateNode(node: LargeNode, limit: number, isLimitKnown: boolean): Outcome[] {
  const { path, kind, bytes, children } = node;
  if (bytes <= limit * LIMITS.earlyShare) return [];
  const what =
    kind === "data"
      ? `The data of ${path}`
      : `The list of ${formatCount(children)} children of ${path}`;
  const name = isLimitKnown ? "jute.maxbuffer" : "the default jute.maxbuffer";
  const share = `${Math.floor((bytes / limit) * 100)} % of ${name}`;
  const problem = `${what} is ${formatBytes(bytes)}, ${share}. Exceeding it disconnects clients`;
  const fix =
    kind === "data"
      ? "Split the data, or raise jute.maxbuffer on all servers and clients"
      : "Delete old children, shard them across parents, or raise the clients' jute.maxbuffer";
  return [(bytes > limit && isLimitKnown ? error : warning)([], problem, fix)];
}
