/** Reads a server's metrics: with `mntr` or, if that word is not allowed, from the admin server. */
import type { ServerAddress } from "../client/index.ts";
import { askAdmin } from "./ask-admin.ts";
import { askWord } from "./ask-word.ts";
import type { AdminAddress, AdminBody, Answer, AskOptions } from "./member.ts";
import { numberOf, parseMntr } from "./parse-words.ts";

/** Values by their names, without the prefix `zk_`. */
export type Monitor = ReadonlyMap<string, string>;

export async function askMonitor(
  address: ServerAddress,
  admin: AdminAddress | null,
  options: AskOptions = {},
): Promise<Answer<Monitor>> {
  const word = await askWord(address, "mntr", options);
  if (word.ok) return { ok: true, value: parseMntr(word.value) };
  if (word.code !== "notAllowed" || admin === null) return word;
  const answer = await askAdmin(admin, "monitor", options);
  return answer.ok ? { ok: true, value: textsOf(answer.value) } : word;
}

/** Returns the fields of an admin command's answer as texts, like those of a word. */
export function textsOf(body: AdminBody): Map<string, string> {
  return new Map(Object.entries(body).map(([name, value]) => [name, String(value)]));
}

/** Returns a summary's p99, over a recent window if the server reports one. */
export function p99Of(monitor: Monitor, name: string): number | null {
  const count = monitor.get(`cnt_${name}`) ?? monitor.get(`${name}_count`);
  if (numberOf(count) === 0) return null;
  if (!monitor.has(`${name}_count`)) return numberOf(monitor.get(`p99_${name}`));
  const recent = monitor.get(`ensemble_recent_p99_${name}`);
  return numberOf(recent ?? monitor.get(`${name}{quantile="0.99"}`));
}

/** Returns the count and the sum of a summary, under the names of either metrics provider. */
export function totalsOf(monitor: Monitor, name: string): { count: number; sum: number } | null {
  const count = numberOf(monitor.get(`cnt_${name}`) ?? monitor.get(`${name}_count`));
  const sum = numberOf(monitor.get(`sum_${name}`) ?? monitor.get(`${name}_sum`));
  return count === null || sum === null ? null : { count, sum };
}
