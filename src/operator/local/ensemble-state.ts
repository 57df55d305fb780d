/**
 * The recorded state of a local ensemble, kept in `ensemble.json` in its directory. It has what the
 * operator on Kubernetes keeps in the status of the object, and also the last known membership and
 * the ports of each member.
 */
import * as v from "valibot";
import { FileError, readTextIfExists, writeAtomically } from "../../system/files/index.ts";
import type { RecordedPorts } from "../../system/ports/index.ts";
import type { Membership } from "../plan/ensemble-observed.ts";
import type { Recorded } from "../plan/ensemble-recorded.ts";

/** The content of `ensemble.json`. */
export interface EnsembleState extends Omit<Recorded, "firstSid" | "imported" | "recovery"> {
  /** Version of the file's format. */
  readonly version: 2;
  readonly namespace: string;
  readonly name: string;
  /** The membership that a quorum last confirmed; null before any quorum has. */
  readonly membership: Omit<Membership, "version"> | null;
  /** The ports of all members that ever existed, by ascending id. */
  readonly members: readonly RecordedPorts[];
}

const count = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
const ids = v.array(count);

const PORTS = v.object({
  id: count,
  clientPort: count,
  quorumPort: count,
  electionPort: count,
  adminPort: v.exactOptional(count),
  metricsPort: v.exactOptional(count),
});

const STATE = v.object({
  version: v.literal(2),
  namespace: v.string(),
  name: v.string(),
  phase: v.nullable(v.picklist(["Forming", "Running"])),
  founders: ids,
  ensembleUid: v.nullable(v.string()),
  sizes: v.object({ members: count, observers: count }),
  saslStep: v.exactOptional(count),
  membership: v.nullable(v.object({ voters: ids, observers: ids })),
  members: v.pipe(
    v.array(PORTS),
    v.check((all) => new Set(all.map(({ id }) => id)).size === all.length, "Duplicate id"),
  ),
});

/**
 * Reads the state; returns null if there is none.
 *
 * @throws FileError when the file cannot be read, or is not from `ensemble up`.
 */
export function readEnsembleState(file: string): EnsembleState | null {
  const text = readTextIfExists(file);
  if (text === null) return null;
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (error) {
    throw new FileError(`${file}: expected valid JSON`, { cause: error });
  }
  const parsed = v.safeParse(STATE, value);
  if (parsed.success) return parsed.output;
  const [issue] = parsed.issues;
  const detail = `${v.getDotPath(issue) ?? "the file"}: ${issue.message}`;
  throw new FileError(`${file}: expected the content that 'ensemble up' wrote (${detail})`);
}

/** Writes the state atomically: a crash leaves the old or the new one. @throws FileError */
export function writeEnsembleState(file: string, state: EnsembleState): void {
  writeAtomically(file, `${JSON.stringify(state, null, 2)}\n`);
}

/** Returns the state of an ensemble before anything was created. */
export function newEnsembleState(namespace: string, name: string): EnsembleState {
  return {
    version: 2,
    namespace,
    name,
    phase: null,
    founders: [],
    ensembleUid: null,
    sizes: { members: 0, observers: 0 },
    membership: null,
    members: [],
  };
}
