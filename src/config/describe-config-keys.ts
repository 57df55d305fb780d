/**
 * Generates the Markdown documentation of the configuration file from the table of keys. The parser
 * uses the same table, so the page cannot contradict the server.
 */
import { CONFIG_SECTIONS, type ConfigKey } from "./keys/index.ts";
import { isOwnKey } from "./syntax/find-setting.ts";
import { isStrict } from "./syntax/read-value.ts";

const FURTHER_STORE = /^(?!ssl\.\w+Store\.)(.*\.(\w+Store))\.\w+$/u;

/** Returns the page, without a title. */
export function describeConfigKeys(): string {
  const tables = CONFIG_SECTIONS.filter(({ keys }) => !isList(keys));
  const lists = CONFIG_SECTIONS.filter(({ keys }) => isList(keys));
  const ignored = tables.flatMap(({ keys }) => keys).filter(isIgnored);
  return [
    ...tables.map(({ title, keys }) => `## ${title}\n\n${describeTable(keys)}`),
    `## Keys without effect\n\n${describeIgnored(ignored)}`,
    ...lists.map(({ title, keys }) => `### ${title}\n\n${describeList(keys)}`),
  ].join("\n");
}

function isIgnored({ support }: ConfigKey): boolean {
  return support === "noEffect";
}

/** Sections of keys without effect have the same meaning for most of them. */
function isList(keys: readonly ConfigKey[]): boolean {
  return new Set(keys.map(meaningOf)).size * 4 < keys.length;
}

function describeList(keys: readonly ConfigKey[]): string {
  return [...Map.groupBy(keys, meaningOf)]
    .map(([text, group]) => paragraph(text, group))
    .join("\n");
}

/** The keys of a store share a row, except those of the clients' stores, which explain them all. */
function describeTable(keys: readonly ConfigKey[]): string {
  const used = keys.filter((key) => !isIgnored(key));
  const groups = Map.groupBy(used, ({ name }) => FURTHER_STORE.exec(name)?.[1] ?? name);
  const rows = [...groups.values()].flatMap(([first, ...others]) => {
    if (first === undefined) return [];
    if (others.length === 0) return row(first);
    const store = FURTHER_STORE.exec(first.name)?.[2] ?? "";
    const doc = `${first.doc} The keys work like those of \`ssl.${store}\`.`;
    return row({ ...first, doc }, others);
  });
  return ["| Key | Value | Default | Meaning |", "| --- | --- | --- | --- |", ...rows, ""].join(
    "\n",
  );
}

function describeIgnored(keys: readonly ConfigKey[]): string {
  const rows = keys.map(({ name, doc, reason = "" }) => `| \`${name}\` | ${doc} | ${reason} |`);
  return ["| Key | In ZooKeeper | Why it is ignored |", "| --- | --- | --- |", ...rows, ""].join(
    "\n",
  );
}

function namesOf(keys: readonly ConfigKey[]): string {
  return keys.map(({ name }) => `\`${name}\``).join(", ");
}

function paragraph(meaning: string, keys: readonly ConfigKey[]): string {
  return `${meaning} ${namesOf(keys)}\n`;
}

function row(key: ConfigKey, alike: readonly ConfigKey[] = []): string {
  const preset = key.default === null || key.default === "" ? "" : `\`${key.default}\``;
  const names = namesOf([key, ...alike]);
  return `| ${names} | ${valueOf(key)} | ${preset} | ${meaningOf(key)} |`.replaceAll("|  |", "| |");
}

function valueOf(key: ConfigKey): string {
  const { kind, unit, min, max, support } = key;
  if (support !== undefined && support !== "used") return "";
  if (kind === "boolean") return flagOf(key);
  if (kind === "text") return "text";
  return `${unit ?? "number"}${rangeOf(min, max)}`;
}

/** Describes the values of a boolean key. For most keys, ZooKeeper looks for a single word. */
function flagOf(key: ConfigKey): string {
  if (isStrict(key) || isOwnKey(key)) return "true or false";
  const { word = "true" } = key;
  return `\`${word}\`, else ${["true", "yes"].includes(word) ? "off" : "on"}`;
}

function rangeOf(min: number | undefined, max: number | undefined): string {
  if (min !== undefined && max !== undefined) return ` ${min} to ${max}`;
  if (min !== undefined) return `, ${min} or more`;
  return max === undefined ? "" : `, ${max} at most`;
}

function meaningOf(key: ConfigKey): string {
  const { name, from, doc, live, support, reason, harmless } = key;
  const place = from === "jvm" ? ` **Set by** \`-D${name}=…\`.` : "";
  const text = `${doc.replaceAll("|", "\\|")}${place}${live === undefined ? "" : " **Live.**"}`;
  if (support === "noEffect") return `${text} **No effect:** ${reason ?? ""}.`;
  if (support !== "refused") return text;
  const accepted = (harmless ?? []).filter((value) => value !== "");
  const except = accepted.length === 0 ? "" : ` (accepted: ${accepted.join(", ")})`;
  return `${text} **Refused:** ${reason ?? ""}${except}.`;
}
