/** Joins the settings of all servers with the table of keys, and finds where they differ. */
import { capitalise } from "../../base/index.ts";
import { findUnsafeSettings, type ConfigWarning } from "../../config/index.ts";
import { CONFIG_SECTIONS, findConfigKey, type ConfigKey } from "../../config/keys/index.ts";
import type { Setting, SettingValue, SettingWarning, SettingsView } from "../api/settings.ts";

export interface ReportedValue extends Pick<SettingValue, "text" | "next"> {
  readonly source: string | null;
}

/** The responses of one server. */
export interface ReportedSettings {
  readonly server: string;
  readonly values: ReadonlyMap<string, ReportedValue>;
  readonly warnings: readonly ConfigWarning[];
  readonly risks: readonly string[];
  /** The reason why keys are missing; null if a missing key is not set. */
  readonly lack: string | null;
}

interface Warning extends Omit<SettingWarning, "servers"> {
  readonly server: string;
  readonly key: string | null;
}

/** Keys whose values may differ between servers, as long as all servers have one. */
const PER_SERVER_KEY =
  /(Dir|File|Path|(?<!observerMaster)Port|Address|Host|\.location|\.file|^peerType)$/u;
/** Keys that a server can do without, if its server lines say the same. */
const OPTIONAL_KEY = /^(clientPort|dynamicConfigFile)$/u;
const NOT_SET: ReportedValue = { text: null, source: null };

export function joinSettings(all: readonly ReportedSettings[]): Omit<SettingsView, "gaps"> {
  const warnings = Map.groupBy(all.flatMap(warningsOf), ({ key }) => key);
  const names = new Set(all.flatMap(({ values }) => [...values.keys()]));
  const namesByRow = Map.groupBy(names, findConfigKey);
  const settings = CONFIG_SECTIONS.flatMap(({ title: section, keys }) =>
    keys.flatMap((row) =>
      (namesByRow.get(row) ?? (row.name.endsWith(".*") ? [] : [row.name])).map((key) => ({
        key,
        section,
        ...describeKey(row),
        ...compare(key, row, all),
        warnings: joinWarnings(warnings.get(key) ?? []),
      })),
    ),
  );
  const risks = all.flatMap(({ server, risks: texts }) => {
    return texts.map((text) => ({ server, text, isGrave: false }));
  });
  return {
    servers: all.map(({ server }) => server),
    settings: settings.sort((left, right) => rankOf(left) - rankOf(right)),
    warnings: joinWarnings(warnings.get(null) ?? []),
    risks: joinWarnings(risks),
  };
}

function describeKey(row: ConfigKey): Pick<Setting, "doc" | "default" | "unit" | "takes"> {
  const { support = "used", reason = "", live, unit = null } = row;
  const preset = row.default === "" ? null : row.default;
  // The table is also the source of the manual, whose links lead nowhere here.
  const doc = row.doc.replace(/\[([^[\]]+)\]\([^()]+\)|\*\*/gu, "$1");
  if (support === "used") {
    return { doc, default: preset, unit, takes: live ? "reload" : "restart" };
  }
  const remark = support === "refused" ? "Ensemble rejects it" : "Ensemble ignores it";
  return { doc: `${doc} ${remark}: ${reason}.`, default: preset, unit, takes: "noEffect" };
}

function compare(
  key: string,
  row: ConfigKey,
  all: readonly ReportedSettings[],
): Pick<Setting, "values" | "isChanged" | "differs"> {
  const known = all.flatMap(({ server, values, lack }) => {
    const value = values.get(key) ?? (lack === null ? NOT_SET : null);
    if (value === null) return [];
    const preset = normalise(row, defaultOf(row, values));
    return { server, ...value, preset, inForce: normalise(row, value.text) ?? preset };
  });
  const groups = Map.groupBy(known, ({ inForce: effective, next }) =>
    JSON.stringify({ inForce: effective, next }),
  );
  const values = Array.from(groups.values(), (group): SettingValue => {
    const next = group[0]?.next;
    return {
      servers: group.map(({ server }) => server),
      text: group.find(({ text }) => text !== null)?.text ?? null,
      ...(next !== undefined && { next }),
      sources: [...new Set(group.flatMap(({ source }) => source ?? []))],
    };
  });
  return {
    values,
    isChanged: known.some(({ inForce: effective, preset }) => effective !== preset),
    differs: new Set(known.map(({ inForce }) => sharedPartOf(key, inForce))).size > 1,
  };
}

/** Returns one spelling for all lists with the same items. */
function normalise({ separator }: ConfigKey, text: string | null): string | null {
  if (separator === undefined || text === null) return text;
  const items = new Set(text.split(separator).map((item) => item.trim()));
  return [...items].filter(Boolean).sort().join(separator);
}

/** Returns what all servers should agree on: the value, or only whether there is one. */
function sharedPartOf(key: string, value: string | null): string | boolean | null {
  if (OPTIONAL_KEY.test(key)) return null;
  return PER_SERVER_KEY.test(key) ? Boolean(value) : value;
}

/** `conf` reports a default such as "2 ticks" in milliseconds. */
function defaultOf(row: ConfigKey, values: ReportedSettings["values"]): string | null {
  const ticks = /^(\d+) ticks$/u.exec(row.default ?? "")?.[1];
  if (ticks === undefined) return row.default;
  const tickTime = values.get("tickTime")?.text ?? findConfigKey("tickTime")?.default;
  return String(Number(ticks) * Number(tickTime));
}

function warningsOf({ server, values, warnings }: ReportedSettings): Warning[] {
  const set = [...values].flatMap(([key, { text }]) =>
    text === null ? [] : [[key, text] as const],
  );
  const unsafe = findUnsafeSettings(new Map(set)).map(({ key, isGrave, risk, fix }) => {
    return { server, key, isGrave, text: `${capitalise(risk)}. ${fix}.` };
  });
  const parsed = warnings.map(({ key: name, message, remark }) => {
    const key = findConfigKey(name ?? "")?.name ?? "";
    if (values.has(key)) return { server, key, isGrave: false, text: `${capitalise(remark)}.` };
    return { server, key: null, isGrave: false, text: withoutFolder(message) };
  });
  return [...unsafe, ...parsed];
}

/** Strips the directory, so that the same warning from several servers is merged. */
function withoutFolder(warning: string): string {
  return warning.replace(/^[^:]*\//u, "");
}

function joinWarnings(warnings: readonly Omit<Warning, "key">[]): SettingWarning[] {
  return Array.from(
    Map.groupBy(warnings, ({ text }) => text),
    ([text, group]) => ({
      text,
      isGrave: group.some(({ isGrave }) => isGrave),
      servers: [...new Set(group.map(({ server }) => server))],
    }),
  );
}

function rankOf({ warnings, values, differs, takes, isChanged }: Setting): number {
  const ranks = [
    warnings.some(({ isGrave }) => isGrave),
    values.some(({ next }) => next !== undefined),
    differs,
    warnings.length > 0,
    values.length > 0 && (takes !== "noEffect" || isChanged),
    true,
  ];
  return ranks.indexOf(true);
}
