/** Gets one server's settings from Ensemble's `settings` command, or a subset from `conf`. */
import { askEnsemble, type Server } from "../../admin/actions/index.ts";
import { askAdmin, askWord, failure, parseConf, textsOf } from "../../admin/index.ts";
import type { Answer } from "../../admin/index.ts";
import { showEntry, readReportedProperties, seriousWarnings } from "../../config/index.ts";
import { findConfigKey } from "../../config/keys/index.ts";
import type { ReportedSettings, ReportedValue } from "./join-settings.ts";

export async function askSettings(server: Server): Promise<Answer<ReportedSettings>> {
  const own = await askEnsemble(server, "settings");
  if (!own.ok) return askPartialSettings(server, own.message);
  const values = own.value.settings.map(
    ({ key, value, source, ...row }): [string, ReportedValue] => {
      const next = row.awaiting_restart ? { next: row.next_value } : {};
      return [key, { text: value, source, ...next }];
    },
  );
  const reported: ReportedSettings = {
    server: server.name,
    values: new Map(values),
    warnings: own.value.coded_warnings,
    risks: await askRisks(server),
    lack: null,
  };
  return { ok: true, value: reported };
}

async function askRisks({ admin, options }: Server): Promise<string[]> {
  const answer = admin && (await askAdmin(admin, "safety", options));
  if (answer === null) return [];
  if (!answer.ok) return [`The safety report is unavailable: ${answer.message}.`];
  return answer.value.findings.map(({ message, advice }) => `${message}. ${advice}.`);
}

async function askPartialSettings(
  server: Server,
  reason: string,
): Promise<Answer<ReportedSettings>> {
  const [conf, properties] = await Promise.all([askConf(server), askProperties(server)]);
  if (!conf.ok) {
    return server.isEnsemble ? failure(conf.code, `${reason}, and ${conf.message}`) : conf;
  }
  const { settings = [], warnings = [] } = properties ?? {};
  const values = [...settings, ...conf.value].flatMap(([key, value]): [string, ReportedValue][] => {
    if (findConfigKey(key) === null) return [];
    return [[key, { text: readValue(key, value), source: null }]];
  });
  const fix = properties === null ? " Pass --admin-port to see more." : "";
  const lack = server.isEnsemble
    ? `Most keys are unknown: ${reason}.`
    : `ZooKeeper reports only some keys, and not where they are set.${fix}`;
  const reported = {
    values: new Map(values),
    warnings: seriousWarnings(warnings),
    risks: [],
    lack,
  };
  return { ok: true, value: { server: server.name, ...reported } };
}

async function askConf({ address, admin, options }: Server): Promise<Answer<[string, string][]>> {
  const word = await askWord(address, "conf", options);
  if (word.ok) return { ok: true, value: [...parseConf(word.value).settings] };
  const answer = admin === null ? word : await askAdmin(admin, "configuration", options);
  if (!answer.ok) return word;
  const value = Object.entries(answer.value).map(([name, text]): [string, string] => {
    return [name.replace(/_(.)/gu, (_, letter: string) => letter.toUpperCase()), String(text)];
  });
  return { ok: true, value };
}

/** ZooKeeper makes Java system properties of most lines of its file. */
async function askProperties({ admin, options, isEnsemble }: Server) {
  if (admin === null || isEnsemble) return null;
  const answer = await askAdmin(admin, "system_properties", options);
  if (!answer.ok) return null;
  return readReportedProperties(textsOf(answer.value));
}

/** Returns a value as written in the file. Redacts secrets, which ZooKeeper does not. */
function readValue(key: string, value: string): string | null {
  if (/Port(ListenBacklog)?$/u.test(key) && value === "-1") return null;
  if (key === "peerType") return { 0: "participant", 1: "observer" }[value] ?? value;
  if (key === "dataDir" || key === "dataLogDir") return value.replace(/\/version-2$/u, "");
  return showEntry({ key, value, line: 0 })[1];
}
