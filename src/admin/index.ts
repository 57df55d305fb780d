/** Public API of `admin/`: asks servers by four-letter words and admin commands. */
export { adminOf, askAdmin, askCommand, askPage, type AdminOptions } from "./ask-admin.ts";
export {
  askConnections,
  askEphemerals,
  hidesSessions,
  parseConnections,
  type Ephemerals,
} from "./ask-clients.ts";
export { askMember } from "./ask-member.ts";
export { askMonitor, p99Of, textsOf, totalsOf, type Monitor } from "./ask-monitor.ts";
export { MUTATION_OPTIONS, askOwnAdmin } from "./ask-own-admin.ts";
export { askServer, askWord } from "./ask-word.ts";
export type { AdminAnswer, AdminFields, AdminName } from "./commands.ts";
export { canOpenSession, connectOnce } from "./connect-once.ts";
export { toSnakeCase } from "./fields.ts";
export { findMembers, withConfig } from "./find-members.ts";
export type { FolderReport, HostAnswer, HostReport, PeerReport } from "./host-answer.ts";
export { identifyServer, type FindOptions } from "./identify-server.ts";
export { DETAIL_LINES, TENANT_LINES } from "./member-facts.ts";
export type { Cause, PeerFailure, StagedRestore } from "./member-facts.ts";
export { RESPONSE_TIMEOUT_MS, failure, memberOptions } from "./member.ts";
export type {
  AdminAddress,
  Answer,
  AskOptions,
  TargetEnsemble,
  Failure,
  Member,
  Members,
} from "./member.ts";
export {
  modeOf,
  numberOf,
  parseConf,
  parseCons,
  parseMembership,
  parseMntr,
  acceptsClients,
} from "./parse-words.ts";
export { formatLines } from "./report-lines.ts";
export { RootLogin, type AdminLogins } from "./root-login.ts";
export type { TenantReport } from "./tenant-report.ts";
export { describeOldRelease, nameVersion, stepForOldRelease } from "./versions.ts";
export type { Connection, Mode, ServerReport } from "./parse-words.ts";
