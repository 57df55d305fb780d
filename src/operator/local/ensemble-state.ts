/**
 * The recorded state of a local ensemble, kept in `ensemble.json` in its directory. It has what the
 * operator on Kubernetes keeps in the status of the object, and also the last known membership and
 * the ports of each member. Files of version 1 (before 0.1.0), which has only the number of
 * members, are converted when they are read.
 */
import { isRecord } from "../../base/index.ts";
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

/** Version 1 of the content, from builds before 0.1.0. */
interface StateV1 {
  readonly version: 1;
  readonly namespace: string;
  readonly name: string;
  readonly ensembleId?: string;
  /** Number of members that may have data; null before the first start. */
  readonly bootstrappedReplicas: number | null;
  readonly members: readonly RecordedPorts[];
}

/**
 * Reads the state; returns null if there is none.
 *
 * @param mayFound - whether a member still has an unused permission to form the ensemble. Version 1
 *     does not record this.
 * @throws FileError when the file cannot be read, or is not from `ensemble up`.
 */
export function readEnsembleState(
  file: string,
  mayFound: (sid: number) => boolean,
): EnsembleState | null {
  const text = readTextIfExists(file);
  if (text === null) return null;
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (error) {
    throw new FileError(`${file}: expected valid JSON`, { cause: error });
  }
  if (isStateV1(value)) return upgrade(value, mayFound);
  if (isEnsembleState(value)) return value;
  throw new FileError(`${file}: expected the content that 'ensemble up' wrote`);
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

/**
 * Converts version 1, from before 0.1.0. The ensemble is still forming if a permission to form it
 * is left, because servers use up the permission at their first start.
 */
function upgrade(first: StateV1, mayFound: (sid: number) => boolean): EnsembleState {
  const { namespace, name, members, ensembleId, bootstrappedReplicas } = first;
  const state = { ...newEnsembleState(namespace, name), ensembleUid: ensembleId ?? null };
  if (bootstrappedReplicas === null) return { ...state, members };
  const founders = members.map(({ id }) => id).filter(mayFound);
  const phase = founders.length > 0 ? "Forming" : "Running";
  const sizes = { members: bootstrappedReplicas, observers: 0 };
  return { ...state, members, founders, phase, sizes };
}

type Fields<T> = Partial<Record<keyof T, unknown>>;

function isStateV1(value: unknown): value is StateV1 {
  if (!isRecord(value)) return false;
  const { version, name, namespace, ...rest } = value as Fields<StateV1>;
  return (
    version === 1 &&
    typeof name === "string" &&
    typeof namespace === "string" &&
    (rest.ensembleId === undefined || typeof rest.ensembleId === "string") &&
    (rest.bootstrappedReplicas === null || isCount(rest.bootstrappedReplicas)) &&
    isPortsList(rest.members)
  );
}

function isEnsembleState(value: unknown): value is EnsembleState {
  if (!isRecord(value)) return false;
  const { version, name, namespace, phase, ...rest } = value as Fields<EnsembleState>;
  return (
    version === 2 &&
    typeof name === "string" &&
    typeof namespace === "string" &&
    (phase === null || phase === "Forming" || phase === "Running") &&
    (rest.ensembleUid === null || typeof rest.ensembleUid === "string") &&
    isIds(rest.founders) &&
    isSizes(rest.sizes) &&
    (rest.saslStep === undefined || isCount(rest.saslStep)) &&
    (rest.membership === null || isMembership(rest.membership)) &&
    isPortsList(rest.members)
  );
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}

function isIds(value: unknown): boolean {
  return Array.isArray(value) && value.every(isCount);
}

function isSizes(value: unknown): boolean {
  return isRecord(value) && isCount(value["members"]) && isCount(value["observers"]);
}

function isMembership(value: unknown): boolean {
  return isRecord(value) && isIds(value["voters"]) && isIds(value["observers"]);
}

function isPortsList(value: unknown): value is RecordedPorts[] {
  if (!Array.isArray(value)) return false;
  const ids = value.map((ports) => (isRecord(ports) ? ports["id"] : null));
  return value.every(isPorts) && new Set(ids).size === ids.length;
}

function isPorts(value: unknown): value is RecordedPorts {
  if (!isRecord(value)) return false;
  const { id, clientPort, quorumPort, electionPort, adminPort = 0, metricsPort = 0 } = value;
  return [id, clientPort, quorumPort, electionPort, adminPort, metricsPort].every(isCount);
}
