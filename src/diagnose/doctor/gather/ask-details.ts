/**
 * Reads a server's settings, host and process details from its admin port. Ensemble has one command
 * for all of them. ZooKeeper reports only its settings and heap.
 */
import { askAdmin, parseMembership, textsOf } from "../../../admin/index.ts";
import type { AdminAddress, Failure, HostAnswer } from "../../../admin/index.ts";
import {
  ConfigError,
  readReportedProperties,
  readReportedSettings,
} from "../../../config/index.ts";
import type { QuorumConfig } from "../../../wire/index.ts";
import { UnavailableFact } from "../facts.ts";
import type { ClockOffset, Known, ServerFacts, Settings } from "../facts.ts";
import type { GatherOptions, TargetServer } from "./gather-options.ts";

export interface AdminDetails extends Pick<
  ServerFacts,
  "settings" | "properties" | "host" | "clockJumpMs" | "busyParents"
> {
  /** The admin port, once it is known to be this server's. */
  readonly admin: Known<AdminAddress>;
  readonly id?: number;
  readonly members?: QuorumConfig | null;
  readonly clock?: ClockOffset;
  readonly process?: HostAnswer["process"];
}

const ON_ITS_MACHINE = "run 'ensemble doctor zoo.cfg' on its machine";
/** The server looks names up and tries ports before it answers. */
const PROBES_MS_MAX = 5000;

const OTHER_SERVER = new UnavailableFact(
  "another server answers at its admin port",
  "give --admin-port a port for each server of --server",
);
const NO_MACHINE = new UnavailableFact("ZooKeeper does not report host details", ON_ITS_MACHINE);
const NO_FILE = new UnavailableFact("replicated ZooKeeper does not report zoo.cfg", ON_ITS_MACHINE);
const NO_JUMPS = new UnavailableFact(
  "ZooKeeper does not detect clock jumps",
  "check the NTP client's log for clock steps",
);

export async function askEnsembleDetails(
  admin: AdminAddress | null,
  id: number | null,
  { access, clock }: GatherOptions,
): Promise<AdminDetails> {
  const without = (missing: UnavailableFact): AdminDetails => {
    return { admin: missing, settings: missing, host: missing, clockJumpMs: missing };
  };
  if (admin === null) {
    return without(
      new UnavailableFact("the server has no admin port", "set admin.enableServer=true"),
    );
  }
  const timeoutMs = access.timeoutMs + PROBES_MS_MAX;
  const sentMs = clock.wallMs();
  const body = await askAdmin(admin, "host", { timeoutMs, login: access.login });
  const receivedMs = clock.wallMs();
  if (!body.ok) return without(unreachable(body));
  const answer = body.value;
  if (id !== null && answer.serverId !== id) return without(OTHER_SERVER);
  const texts = new Map(answer.settings.map(({ key, value }) => [key, value]));
  return {
    admin,
    ...(answer.members !== null && { id: answer.serverId }),
    members: answer.members === null ? null : parseMembership(answer.members),
    settings: { texts, warnings: answer.codedWarnings },
    host: answer.host,
    clock: { minMs: answer.answeredAtMs - receivedMs, maxMs: answer.askedAtMs - sentMs },
    clockJumpMs: answer.process.clockJumpMs,
    process: answer.process,
    busyParents: answer.busyParents,
  };
}

export async function askZooKeeperDetails(
  { admin, address, id }: TargetServer,
  isServing: boolean,
  { access }: GatherOptions,
): Promise<AdminDetails> {
  const unknown = { host: NO_MACHINE, clockJumpMs: NO_JUMPS };
  const without = (missing: UnavailableFact): AdminDetails => ({
    ...unknown,
    admin: missing,
    settings: missing,
  });
  if (admin === undefined) {
    const remedy = `give the port with --admin-port (usually 8080), or ${ON_ITS_MACHINE}`;
    return without(
      new UnavailableFact("ZooKeeper reports settings only on its admin port", remedy),
    );
  }
  const own = await askAdmin(admin, "configuration", access);
  if (!own.ok && own.code !== "notServing") return without(unreachable(own));
  const [key, expected] = id === null ? ["client_port", address?.port] : ["server_id", id];
  if (own.ok ? own.value[key] !== expected : isServing) return without(OTHER_SERVER);
  const all = await askAdmin(admin, "system_properties", access);
  if (!all.ok) return without(unreachable(all));
  const properties = textsOf(all.value);
  const reported = { ...unknown, admin, ...membersAmong(properties) };
  const file = await askAdmin(admin, "initial_configuration", access);
  const text = file.ok ? file.value.initial_configuration : null;
  const settings = text === null ? null : readFile(text, properties);
  if (settings !== null) return { ...reported, settings };
  const { settings: texts, warnings } = readReportedProperties(properties);
  return { ...reported, settings: NO_FILE, properties: { texts, warnings } };
}

function readFile(text: string, properties: ReadonlyMap<string, string>): Settings | null {
  try {
    const { settings, warnings } = readReportedSettings(text, properties);
    return { texts: settings, warnings };
  } catch (error) {
    if (error instanceof ConfigError) return null;
    throw error;
  }
}

/** ZooKeeper exposes server lines as system properties, even without a quorum. */
function membersAmong(properties: ReadonlyMap<string, string>): Pick<AdminDetails, "members"> {
  const lines = [...properties].flatMap(([name, value]) => {
    const key = /^zookeeper\.((?:server|group|weight)\.\d+)$/u.exec(name)?.[1];
    return key === undefined ? [] : `${key}=${value}`;
  });
  const members = parseMembership(lines.join("\n"));
  return members === null ? {} : { members };
}

function unreachable({ code, message }: Failure): UnavailableFact {
  const why = code === "connectionRefused" ? "connection refused" : message;
  const remedy = `open admin.serverAddress and the firewall to this machine, or ${ON_ITS_MACHINE}`;
  return new UnavailableFact(`its admin port is unreachable (${why})`, remedy);
}
