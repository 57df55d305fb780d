/** Who may run each admin command. The compiler asks for the row of a new one. */
import type { AdminName } from "../../admin/index.ts";

/**
 * - `public`: anybody. The answer has no path, session id or identity.
 * - `filtered`: anybody. Paths, session ids and identities pass through the caller's `rights`.
 * - `listing`: like `filtered`, but credentials must be an administrator's.
 * - `reset`: an administrator. As in ZooKeeper, it needs no `Authorization` header.
 * - `data`: a caller with every permission on the root who may also read all znodes.
 * - `administrator`: see `CallerRights.isAdministrator`.
 * - `superuser`: nobody else.
 */
export type CommandAccess =
  | "public"
  | "filtered"
  | "listing"
  | "reset"
  | "data"
  | "administrator"
  | "superuser";

export type CommandName = Exclude<AdminName, `${string}?${string}`>;

export const COMMAND_ACCESS: Readonly<Record<CommandName, CommandAccess>> = {
  accounts: "administrator",
  configuration: "public",
  connection_stat_reset: "reset",
  connections: "filtered",
  dirs: "public",
  dump: "filtered",
  end_session: "administrator",
  environment: "public",
  events: "public",
  fence: "superuser",
  set_writes: "superuser",
  get_trace_mask: "public",
  hash: "public",
  host: "filtered",
  initial_configuration: "filtered",
  is_read_only: "public",
  last_snapshot: "public",
  leader: "public",
  member_state: "filtered",
  monitor: "filtered",
  observer_connection_stat_reset: "reset",
  observers: "public",
  reload: "administrator",
  restore: "administrator",
  ruok: "public",
  safety: "filtered",
  samples: "public",
  server_stats: "public",
  sessions: "listing",
  set_trace_mask: "reset",
  settings: "filtered",
  shed_connections: "administrator",
  snapshot: "data",
  stat_reset: "reset",
  stats: "public",
  system_properties: "filtered",
  tls: "public",
  tls_members: "public",
  traffic: "filtered",
  transfer_leadership: "administrator",
  voting_view: "public",
  watch_summary: "public",
  watches: "filtered",
  watches_by_path: "filtered",
  zabstate: "public",
};

/** Whether a command is refused without an `Authorization` header. */
export function needsLogin(access: CommandAccess): boolean {
  return access === "data" || access === "administrator" || access === "superuser";
}
