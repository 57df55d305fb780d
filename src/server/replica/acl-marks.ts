/**
 * Carries the ACL history over a restart, so that clients can read the log before the snapshot.
 * The marks are not encrypted, so they have only hashes of paths and ACLs. An encrypted disk gets
 * none, since a hash lets an attacker test passwords.
 */
import { createHash } from "node:crypto";
import type { RecoveredState } from "../../storage/index.ts";
import type { DataTree } from "../../tree/index.ts";
import type { Acl } from "../../wire/index.ts";

const FORMER_ACLS_MAX = 1000;

/**
 * Returns where both histories begin, then top-level subtree, ACL and end of each former ACL.
 * The subtree's deeper levels are above the 64 bits of the end. 0.6.0 reads that as a later end.
 */
export function aclMarksOf(
  { pastAcls, formerAcls, lastProcessedZxid }: DataTree,
  isEncrypted: boolean,
): bigint[] {
  const all = formerAcls.summary().sort((left, right) => Number(right.untilZxid - left.untilZxid));
  const cut = all.splice(isEncrypted ? 0 : FORMER_ACLS_MAX)[0]?.untilZxid ?? 0n;
  return [
    pastAcls.unchangedAfter ?? lastProcessedZxid,
    cut > formerAcls.knownFromZxid ? cut : formerAcls.knownFromZxid,
    ...all.flatMap(({ scope: [top = 0, ...below], acl, untilZxid }) => [
      BigInt(top),
      acl ? hashOf(acl) : 0n,
      (packLevels(below) << 64n) | untilZxid,
    ]),
  ];
}

/** An ACL that no znode has any more stays unknown, and so admits nobody. */
export function restoreAclHistory(tree: DataTree, recovered: RecoveredState): void {
  const { pastAcls, formerAcls } = tree;
  const { snapshotZxid, aclMarks = [] } = recovered;
  const [past = snapshotZxid, former = snapshotZxid, ...rest] = aclMarks;
  // The replay may have evicted entries.
  if (past < snapshotZxid && pastAcls.after(snapshotZxid) !== null) pastAcls.beginAt(past);
  if (former >= snapshotZxid || formerAcls.knownFromZxid !== snapshotZxid) return;
  formerAcls.knownFromZxid = former;
  const acls = new Map(rest.length === 0 ? [] : tree.acls().map(([, acl]) => [hashOf(acl), acl]));
  while (rest.length > 0) {
    const [top, hash = 0n, end = snapshotZxid] = rest.splice(0, 3);
    const until = BigInt.asUintN(64, end);
    formerAcls.summarise(
      [Number(top), ...unpackLevels(end >> 64n)],
      acls.get(hash) ?? null,
      until < snapshotZxid ? until : snapshotZxid,
    );
  }
}

/** A last level whose hash is 0 is lost, which only widens the subtree. */
function packLevels(levels: readonly number[]): bigint {
  return levels.reduceRight((packed, level) => (packed << 32n) | BigInt(level), 0n);
}

function unpackLevels(packed: bigint): number[] {
  const levels: number[] = [];
  for (let rest = packed; rest > 0n; rest >>= 32n) levels.push(Number(BigInt.asUintN(32, rest)));
  return levels;
}

function hashOf(acl: readonly Acl[]): bigint {
  const text = JSON.stringify(acl.map(({ perms, id }) => [perms, id.scheme, id.id]));
  return createHash("sha256").update(text).digest().readBigUInt64BE();
}
