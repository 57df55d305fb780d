/** Public API of `wire/`: codecs of the client, quorum and election ports and of the disk. */
export { adler32 } from "./adler32.ts";
export { SPARE_BYTES, intAt, newView } from "./big-endian.ts";
export { CHILD_COUNTER_MAX, counterOf } from "./child-counter.ts";
export { clockEpoch } from "./clock-epoch.ts";
export { CHANGES_OP, CHANGES_PROBE, FROM_NOW, syncAnswerOf, wakePathOf } from "./changes.ts";
export { readChangesReply, readChangesRequest } from "./changes.ts";
export { writeChangesReply, writeChangesRequest } from "./changes.ts";
export type { Change, ChangeBatch, ChangedTxn, ChangesRefusal, ChangesRequest } from "./changes.ts";
export { KEYED_MARK, KEY_HASH_BITS, KEY_REQUEST, LastXid, RESULT_OP } from "./exactly-once.ts";
export { DELAY_FRACTION, KEYED_HEARTBEAT_MS, Keepalive } from "./liveness.ts";
export { PING_FRACTION_MIN, SYNC_FRACTION_MIN } from "./liveness.ts";
export { NOTHING_IN_DOUBT, isKeyedSession } from "./exactly-once.ts";
export type { RecoveryRequest, RecoveryResponse } from "./exactly-once.ts";
export { FEED_OP, readFeedOffer, writeFeedOffer, type FeedOffer } from "./feed-offer.ts";
export { FrameDecoder } from "./frame-decoder.ts";
export {
  decodeHandOver,
  decodeHoldAnswer,
  encodeHandOver,
  encodeHoldAnswer,
  type Ineligibility,
} from "./hand-over-packet.ts";
export { JuteReader } from "./jute-reader.ts";
export { JuteWriter, viewOf } from "./jute-writer.ts";
export {
  KEEPER_READ_BYTES_MAX,
  PROBE_XID_MAX,
  isKeeperProbe,
  toClickHouseCode,
} from "./clickhouse-client.ts";
export { KeeperOpCode, ListType, readKeeperOp } from "./keeper-ops.ts";
export type { KeeperOp } from "./keeper-ops.ts";
export { INVALID_GREETING, isIdQuestion, type IdAnswer, type IdQuestion } from "./id-question.ts";
export {
  decodeIdAnswer,
  decodeIdQuestion,
  encodeIdAnswer,
  encodeIdQuestion,
} from "./id-question.ts";
export { isCreateOp, readMultiRequest, readMultiResponse, writeMultiRequest } from "./multi.ts";
export type { CreateOp, MultiOp, MultiResult } from "./multi.ts";
export {
  NOTIFICATION_BYTES_MAX,
  DISPLACED_VOTE,
  NO_VOTE,
  PeerState,
  decodeElectionGreeting,
  decodeNotification,
  encodeElectionGreeting,
  encodeNotification,
} from "./notification.ts";
export type { ElectionGreeting, Notification } from "./notification.ts";
export { OPERATIONS, opCodesWhere, opTraits, shortOpName, type ChangeType } from "./op-table.ts";
export { isKeeperRead, isKeeperWrite, isReadOp, isWriteOp } from "./op-table.ts";
export { PacketStream, snapshotPieces, type SnapshotTaker } from "./packet-stream.ts";
export {
  PROTECTION_PROBE,
  STORED_OWNER_PROBE,
  withoutOwnerProbe,
  baseName,
  isPermanent,
  isValidPath,
  isInSubtree,
  isZooKeeperPath,
  joinPath,
  parentPath,
  pathProblem,
} from "./path.ts";
export {
  CONTAINER_OWNER,
  CreateMode,
  DEFAULT_JUTE_MAX_BYTES,
  TXN_BYTES_MAX,
  ErrorCode,
  EventType,
  KeeperState,
  OpCode,
  PacketType,
  Perms,
  Xid,
  errorCodeName,
  formatPerms,
  parsePerms,
  permLetters,
} from "./protocol.ts";
export { QuorumConfigError } from "./quorum-config-error.ts";
export {
  formatQuorumConfig,
  makeQuorumConfig,
  parseGroup,
  parseQuorumConfig,
  parseWeight,
  hasVoterBesides,
  participantsOf,
  type QuorumConfig,
} from "./quorum-config.ts";
export {
  ZAB_PROTOCOL_VERSION,
  decodeLeaderInfo,
  encodeLeaderInfo,
  quorumPacketSize,
  readForwardedRequest,
  readLearnerInfo,
  readQuorumPacket,
  writeForwardedRequest,
  writeLearnerInfo,
  writeQuorumPacket,
  writeRequestPacket,
  isIntroduction,
} from "./quorum-packet.ts";
export type { ForwardedRequest, LearnerInfo, QuorumPacket } from "./quorum-packet.ts";
export { reconfigText } from "./reconfig-txn.ts";
export { RequestBatch, forwardedRequests, requestCountOf } from "./request-batch.ts";
export {
  RUN_BYTES_MAX,
  RunWriter,
  cutRun,
  payloadsOf,
  reconfigOf,
  runOf,
  runsOf,
  hasClientWrite,
  isClientWrite,
  type Run,
} from "./run.ts";
export { LinkDialect, runIn, runPacket, type LinkPacket } from "./link-dialect.ts";
export {
  END_OF_RECORD,
  PAYLOAD_BYTES_MIN,
  RECORD_HEAD_BYTES,
  RECORD_OVERHEAD_BYTES,
  encodeRecord,
  payloadEnd,
} from "./log-record.ts";
export {
  isSameAcl,
  isSameId,
  openAcl,
  readAcl,
  readReplyHeader,
  readStat,
  readStatPersisted,
  writeAcl,
  writeReplyHeader,
  writeStat,
  writeStatPersisted,
} from "./records.ts";
export type { Acl, Id, ReplyHeader, Stat, StatPersisted } from "./records.ts";
export {
  readCreateRequest,
  readPathRequest,
  readPathVersionRequest,
  INVITATION_VERSION,
  readReconfigRequest,
  readSetAclRequest,
  readSetDataRequest,
  writeCreateRequest,
  writePathVersionRequest,
  writeReadRequest,
  writeReconfigRequest,
  writeSetAclRequest,
  writeSetDataRequest,
  type CreateRequest,
  type PathVersionRequest,
  type ReconfigRequest,
  type SetAclRequest,
  type SetDataRequest,
} from "./requests.ts";
export type { LearnerHistory, MemoryLimit, ServerExtensions } from "./server-extensions.ts";
export { capabilitiesOf, type Capabilities } from "./capabilities.ts";
export { parseNumber, parseNumberedKey, parseRole, parseServerLine } from "./server-line.ts";
export type { ClientAddress, PeerAddress, ServerRole, ServerSpec } from "./server-line.ts";
export { MANY_WATCHES, SESSION_ORDERS, SessionPage, matchesFilter } from "./session-list.ts";
export { isRanking, sortSessions } from "./session-list.ts";
export type { ListedSession, SessionOrder, SessionQuery } from "./session-list.ts";
export { ZOOKEEPER_KEY, lackingKeys, noSessionKeys, sessionPassword } from "./session-password.ts";
export { GENERATED_KEY, type SessionKeyIds } from "./session-password.ts";
export { KEY_PHASES, NO_ROUND, SESSION_SECRET_BYTES, type KeyPhase } from "./session-key.ts";
export { decodeKeySupport, encodeKeySupport, type KeySupport } from "./session-key.ts";
export { decodePasswordNews, encodePasswordNews } from "./session-key.ts";
export { decodeSessionKey, encodeSessionKey, outdatedKey } from "./session-key.ts";
export type { PasswordNews, SessionKeyState } from "./session-key.ts";
export {
  readAuthPacket,
  readConnectRequest,
  readConnectResponse,
  readSaslToken,
  readSetWatches,
  writeAuthPacket,
  writeConnectRequest,
  writeConnectResponse,
  writeSetWatches,
} from "./session-records.ts";
export type { AuthPacket, ConnectRequest, ConnectResponse, SetWatches } from "./session-records.ts";
export { SnapshotBodyDecoder, encodeSnapshotBody, lendSnapshotBody } from "./snapshot-body.ts";
export type { SnapshotNode, SnapshotSink, SnapshotSource } from "./snapshot-body.ts";
export {
  decodeTxn,
  effectiveParts,
  payloadZxid,
  readTxnHeader,
  writeTxn,
  writeTxnHeader,
  type CheckVersionTxn,
  type CloseSessionTxn,
  type DecodedTxn,
  type ErrorTxn,
  type MultiTxn,
  type SetDataTxn,
  type SingleTxn,
  type Txn,
  type TxnDigest,
  type TxnHeader,
} from "./txn.ts";
export { TxnView } from "./txn-view.ts";
export { RequestView } from "./request-view.ts";
export { OPEN_ACL_VIEW, type Operation } from "./operations.ts";
export { copyWords } from "./copy-words.ts";
export { copyData, dataLengthOf, encodeData, type EncodedData } from "./encoded-data.ts";
export { decodeString } from "./recent-strings.ts";
export { writeMultiHeader } from "./multi.ts";
export { formatStanding, isEnsembleId, joinReplaces, parseStanding } from "./branch.ts";
export {
  isBlank,
  isSelfContained,
  isLatecomer,
  isLater,
  isReplaced,
  mayFollow,
} from "./compare-branches.ts";
export { absorbs, losesWrites, mayVoteTogether, newOrigin, outranks } from "./compare-branches.ts";
export { descendsFrom, epochEnds, epochsUpTo, forkPoint, isTagged } from "./ancestry.ts";
export { EPOCHS_MAX, MARK_PATH, UNRECORDED_KEY } from "./branch.ts";
export type { Ancestry, Branch, BranchOrigin, Standing } from "./branch.ts";
export {
  FENCED_MAX,
  FOREIGN_VOLUME_EXIT_CODE,
  formatVolumeRecord,
  hasNotServed,
  parseVolumeRecord,
  plainVolume,
  VOLUME_STATES,
  volumeStateOf,
  withState,
  type VolumeFacts,
  type VolumeRecord,
  type VolumeState,
} from "./volume-record.ts";
export { WireError } from "./wire-error.ts";
export { formatHex, makeZxid, zxidCounter, zxidEpoch } from "./zxid.ts";
export { StatAt, type EncodedNodes } from "./encoded-nodes.ts";
export { matchEnsemble, parseEvidence, readStanding, sharesMember } from "./same-ensemble.ts";
export type { EnsembleMatch, Evidence } from "./same-ensemble.ts";
export { RECORDED_HEADER, VERDICT_PATH } from "./restore-offer.ts";
export { QUOTA_PROBE, type TenantQuota } from "./tenant-quota.ts";
