/** The admin commands `settings` and `POST reload`, which ZooKeeper lacks. */
import { ConfigError, showEntry, seriousWarnings } from "../../../config/index.ts";
import { CONFIG_KEYS, findConfigKey } from "../../../config/keys/index.ts";
import type { ActiveSettings } from "../../active-settings.ts";
import type { CallerRights } from "../caller-rights.ts";
import type { AdminCommand, CommandContext, CommandResult } from "./admin-command.ts";

export const settingsCommands: readonly AdminCommand[] = [
  { names: ["settings"], needsServer: false, run: listSettings },
  { names: ["reload"], method: "POST", isStatusTrusted: true, run: reload },
];

function listSettings({
  facts: { settings, reportedId },
  rights,
}: CommandContext): CommandResult<"settings"> {
  const used = CONFIG_KEYS.filter(({ name, support }) => !support && !name.endsWith(".*"));
  const names = new Set([
    ...used.map(({ name }) => name),
    ...settings.texts.keys(),
    ...settings.awaitingRestart,
  ]);
  const warnings = seriousWarnings(settings.newest.warnings);
  return {
    data: {
      server_id: reportedId,
      settings: [...names].sort().map((name) => describe(name, settings, rights)),
      warnings: warnings.map(({ message }) => message),
      coded_warnings: warnings,
    },
  };
}

function describe(key: string, settings: ActiveSettings, rights: CallerRights) {
  const { texts, newest, awaitingRestart } = settings;
  const row = findConfigKey(key);
  const show = (value: string | undefined): string | null => {
    return value === undefined ? null : rights.showSetting(...showEntry({ key, value, line: 0 }));
  };
  const isWaiting = awaitingRestart.includes(key);
  return {
    key,
    value: show(texts.get(key)),
    default: row?.default ?? null,
    source: newest.settingSources.get(key) ?? null,
    live: row?.live !== undefined,
    awaiting_restart: isWaiting,
    next_value: isWaiting ? show(newest.settings.get(key)) : undefined,
  };
}

async function reload({ facts }: CommandContext): Promise<CommandResult<"reload">> {
  try {
    const { applied, awaitingRestart } = await facts.settings.prepareAndReload();
    const revokes = facts.settings.revocations.map(({ name }) => name);
    const data = { applied, awaiting_restart: awaitingRestart };
    return { data: revokes.length === 0 ? data : { ...data, revokes } };
  } catch (error) {
    if (error instanceof ConfigError) return { statusCode: 400, data: { error: error.message } };
    throw error;
  }
}
