/**
 * The files that members start from, in place of a ConfigMap: the settings, the lines of all
 * members, and, while the ensemble forms, who may form it. Each member has its own copy, because
 * ports and directories differ.
 */
import { rmSync } from "node:fs";
import {
  createFolder,
  pathExists,
  readTextIfExists,
  writeAtomically,
} from "../../system/files/index.ts";
import type { AddedVariable } from "../api/pod-additions.ts";
import type { MemberRole } from "../desired/member-names.ts";
import type { Membership } from "../plan/ensemble-observed.ts";
import type { Sizes } from "../plan/ensemble-recorded.ts";
import { componentOf, sidsOf } from "../plan/ensemble-view.ts";
import type { LocalFolder } from "./local-folder.ts";
import { localServerLine, renderLocalSettings } from "./member-files.ts";

/** The decisions that the files depend on, besides the recorded state. */
export interface ChildDecisions {
  /** The specification's settings. */
  readonly config: Readonly<Record<string, string>>;
  readonly env: readonly AddedVariable[];
  readonly operatorDigest: string;
  /** Null when no quorum answers; the files then use the last known membership. */
  readonly committed: Membership | null;
}

/** Whether the files of all members that should exist are up to date. */
export function areChildrenCurrent(folder: LocalFolder, decisions: ChildDecisions): boolean {
  const lines = renderLines(folder, decisions.committed);
  return sidsOf(folder.state.sizes).every((sid) => {
    const { settingsFile, membersFile, variablesFile } = folder.pathsOf(sid);
    return (
      readTextIfExists(settingsFile) === renderSettingsOf(folder, sid, decisions) &&
      readTextIfExists(variablesFile) === renderVariables(decisions) &&
      readTextIfExists(membersFile) === lines
    );
  });
}

/** Whether a member may form the ensemble from an empty disk. */
export function isFounding(folder: LocalFolder): boolean {
  return sidsOf(folder.state.sizes).some((sid) => pathExists(folder.pathsOf(sid).foundersFile));
}

/** Writes the files of all members that should exist. @throws FileError */
export function writeChildren(
  folder: LocalFolder,
  decisions: ChildDecisions,
  mayFound: boolean,
): void {
  const { committed } = decisions;
  const { sizes, founders } = folder.state;
  folder.record(committed === null ? {} : { membership: withoutVersion(committed) });
  const lines = renderLines(folder, committed);
  const variables = renderVariables(decisions);
  for (const sid of sidsOf(sizes)) {
    const paths = folder.pathsOf(sid);
    const { settingsFile, membersFile, foundersFile, variablesFile } = paths;
    createFolder(paths.folder);
    writeAtomically(membersFile, lines);
    if (variables === null) rmSync(variablesFile, { force: true });
    else writeAtomically(variablesFile, variables);
    writeAtomically(settingsFile, renderSettingsOf(folder, sid, decisions));
    if (mayFound) writeAtomically(foundersFile, `${founders.join(",")}\n`);
    else rmSync(foundersFile, { force: true });
  }
}

/**
 * Moves a stopped member off the admin or metrics port that another program has taken. Its other
 * settings stay, because only the planner may change them.
 *
 * @throws PortError, FileError
 */
export async function renewMemberPorts(folder: LocalFolder, sid: number): Promise<void> {
  await folder.renewPorts(sid);
  const { adminPort, metricsPort } = folder.portsOf(sid);
  const { settingsFile } = folder.pathsOf(sid);
  const old = readTextIfExists(settingsFile) ?? "";
  const text = old
    .replace(/(?<=^admin\.serverPort=)\d+$/mu, String(adminPort))
    .replace(/(?<=^metricsProvider\.httpPort=)\d+$/mu, String(metricsPort));
  if (text === old) return;
  folder.record({});
  writeAtomically(settingsFile, text);
}

function renderSettingsOf(
  folder: LocalFolder,
  sid: number,
  { config, operatorDigest }: ChildDecisions,
): string {
  const { adminPort, metricsPort } = folder.portsOf(sid);
  const ensembleUid = folder.state.ensembleUid ?? "";
  return renderLocalSettings(folder.pathsOf(sid), config, {
    host: folder.host,
    adminPort,
    metricsPort,
    ensembleUid,
    operatorDigest,
    saslStep: folder.state.saslStep,
  });
}

/** Returns the variables as an object in JSON; null if there are none. */
function renderVariables({ env }: ChildDecisions): string | null {
  if (env.length === 0) return null;
  const variables = Object.fromEntries(env.map(({ name, value = "" }) => [name, value]));
  return `${JSON.stringify(variables)}\n`;
}

/** Returns the `server.N` lines of all members, including those that have yet to join. */
function renderLines(folder: LocalFolder, committed: Membership | null): string {
  const { membership, sizes } = folder.state;
  return [...rolesOf(sizes, committed ?? membership)]
    .filter(([sid]) => folder.hasPorts(sid))
    .sort(([left], [right]) => left - right)
    .map(([sid, role]) => `${localServerLine(folder.portsOf(sid), role, folder.host)}\n`)
    .join("");
}

/** Returns the role of each member. Until a membership is known, the founders are the voters. */
function rolesOf(
  sizes: Sizes,
  membership: Omit<Membership, "version"> | null,
): Map<number, MemberRole> {
  const roles = new Map<number, MemberRole>();
  for (const sid of sidsOf(sizes)) {
    const isFounder = membership === null && componentOf(sid) === "members";
    roles.set(sid, isFounder ? "participant" : "observer");
  }
  for (const sid of membership?.observers ?? []) roles.set(sid, "observer");
  for (const sid of membership?.voters ?? []) roles.set(sid, "participant");
  return roles;
}

function withoutVersion({ voters, observers }: Membership): Omit<Membership, "version"> {
  return { voters, observers };
}
