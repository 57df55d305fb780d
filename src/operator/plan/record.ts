/** The operator's record of an ensemble: read from the status, and changed by actions. */
import { formatHex } from "../../wire/index.ts";
import type { Ensemble } from "../api/ensemble.ts";
import type { RecoveryStatus } from "../api/status-schema.ts";
import type { EnsembleAction } from "./ensemble-action.ts";
import type { Recorded, RecordedRecovery } from "./ensemble-observed.ts";

/** The identity that an ensemble had before it began with a backup. */
export const NO_IDENTITY = "none";

/** Whether an ensemble has not begun, or its first member still waits for a backup. */
export function awaitsFirstData({ phase, recovery }: Recorded): boolean {
  return phase === null || (phase === "Recovering" && recovery?.lostUid === NO_IDENTITY);
}

/** Whether the last renewal of an ensemble is the one that made it a copy. */
export function isCopy(recovery: RecordedRecovery | null): boolean {
  return recovery !== null && recovery.copiedFrom?.ensembleUid === recovery.lostUid;
}

/** Whether an ensemble is a copy that has not served yet. */
export function isCopying({ phase, recovery }: Recorded): boolean {
  return phase === "Recovering" && isCopy(recovery);
}

/** Returns the record. Without a status, it says that nothing was created yet. */
export function readRecord({ status }: Ensemble): Recorded {
  return {
    phase: status?.phase ?? null,
    founders: status?.founders ?? [],
    ensembleUid: status?.ensembleUid ?? null,
    sizes: {
      members: status?.sizes?.members ?? 0,
      observers: status?.sizes?.observers ?? 0,
    },
    firstSid: status?.firstId ?? 1,
    imported: (status?.importedServers ?? []).map(({ id, ...rest }) => ({ sid: id, ...rest })),
    recovery: readRecovery(status?.recovery),
    staging: status?.staging ?? null,
    tls: status?.tls,
    saslStep: status?.quorumSaslStep,
  };
}

function readRecovery(status: RecoveryStatus | undefined): RecordedRecovery | null {
  if (status === undefined) return null;
  const { survivor, lostEnsembleUid: lostUid, zxid, others = [], source, staged } = status;
  const { earlierEnsembleUids: earlierUids, copiedFrom } = status;
  return {
    ...(copiedFrom && { copiedFrom }),
    ...(source === undefined ? {} : { source }),
    ...(staged === undefined ? {} : { staged }),
    ...(earlierUids === undefined ? {} : { earlierUids }),
    survivor,
    lostUid,
    zxid: BigInt(zxid),
    others: others.map((other) => {
      return { sid: other.id, zxid: other.zxid === undefined ? null : BigInt(other.zxid) };
    }),
  };
}

/** Returns a recovery as the status has it. */
export function formatRecovery(recovery: RecordedRecovery): RecoveryStatus {
  const { survivor, lostUid, zxid, others, source, staged, earlierUids, copiedFrom } = recovery;
  return {
    survivor,
    lostEnsembleUid: lostUid,
    ...(earlierUids === undefined ? {} : { earlierEnsembleUids: earlierUids }),
    zxid: formatHex(zxid),
    others: others.map((other) => {
      return { id: other.sid, ...(other.zxid === null ? {} : { zxid: formatHex(other.zxid) }) };
    }),
    ...(source === undefined ? {} : { source }),
    ...(staged === undefined ? {} : { staged }),
    ...(copiedFrom && { copiedFrom }),
  };
}

/** The number of earlier identities on record. Volumes of older ones count as foreign. */
const UIDS_MAX = 50;

/** Returns the identities before the last recovery. Volumes that have them may come back. */
function earlierUidsOf(before: Recorded): Pick<RecordedRecovery, "earlierUids"> {
  const { phase, ensembleUid, recovery: last } = before;
  // Founders that turn out to be a copy have had an identity of their own.
  if (phase === "Forming" && ensembleUid !== null) return { earlierUids: [ensembleUid] };
  if (last === null) return {};
  return { earlierUids: [last.lostUid, ...(last.earlierUids ?? [])].slice(0, UIDS_MAX) };
}

/** Returns the record after an action. Only actions that record something change it. */
export function recordAfter(
  before: Recorded,
  action: EnsembleAction,
  makeUid: () => string,
): Recorded {
  switch (action.kind) {
    case "recordForming": {
      const { founders, sizes } = action;
      const ensembleUid = before.ensembleUid ?? makeUid();
      return { ...before, phase: "Forming", founders, sizes, ensembleUid };
    }
    case "recordImporting": {
      const { firstSid, servers: imported, sizes } = action;
      const ensembleUid = before.ensembleUid ?? makeUid();
      return { ...before, phase: "Importing", firstSid, imported, sizes, ensembleUid };
    }
    case "recordAdopted": {
      const { ensembleUid, firstSid, sizes, recovery = null, isRecovering = false } = action;
      const phase = isRecovering ? "Recovering" : "Running";
      return { ...before, phase, founders: [], sizes, ensembleUid, firstSid, recovery };
    }
    case "recordStaging":
      return { ...before, staging: action.offer && { ...action.offer, ensembleUid: makeUid() } };
    case "recordRecovery":
      return afterRecovery(before, action, makeUid);
    case "recordRunning":
      return { ...before, phase: "Running", founders: [] };
    case "recordSizes":
      return { ...before, sizes: action.sizes };
    case "recordTls":
      return { ...before, tls: action.tls };
    case "recordSasl":
      return { ...before, saslStep: action.saslStep === 0 ? undefined : action.saslStep };
    default:
      return before;
  }
}

function afterRecovery(
  before: Recorded,
  { kind: _kind, sizes, ...recovery }: Extract<EnsembleAction, { readonly kind: "recordRecovery" }>,
  makeUid: () => string,
): Recorded {
  // Only the source of a new ensemble changes. If its first member has data by now, it keeps that.
  if (recovery.lostUid === NO_IDENTITY && before.phase !== null) return { ...before, recovery };
  const staged = recovery.staged === undefined ? null : before.staging;
  const { copiedFrom } = before.recovery ?? {};
  return {
    ...before,
    phase: "Recovering",
    ensembleUid: staged?.ensembleUid ?? makeUid(),
    sizes: sizes ?? before.sizes,
    recovery: { ...(copiedFrom && { copiedFrom }), ...recovery, ...earlierUidsOf(before) },
    staging: null,
  };
}
