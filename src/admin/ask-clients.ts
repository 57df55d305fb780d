/** Reads connections and ephemeral znodes by four-letter word, or else from the admin port. */
import type { ServerAddress } from "../client/index.ts";
import { formatHex } from "../wire/index.ts";
import { askAdmin } from "./ask-admin.ts";
import { askWord } from "./ask-word.ts";
import type { AdminAddress, Answer, AskOptions } from "./member.ts";
import { parseCons, type Connection } from "./parse-words.ts";
import type { AdminAnswer } from "./commands.ts";

/** Paths by the id of their session, in hexadecimal with `0x`. */
export type Ephemerals = ReadonlyMap<string, readonly string[]>;

/** Whether the answer to `cons` lacks session ids, which the admin port gives after a login. */
export function hidesSessions(text: string): boolean {
  return text.includes(",sid=0x0,");
}

/** A session that the caller may not see has the id 0. */
export async function askConnections(
  address: ServerAddress,
  admin: AdminAddress | null,
  options: AskOptions,
): Promise<Answer<readonly Connection[]>> {
  const word = await askWord(address, "cons", options);
  const isWhole = word.ok && !hidesSessions(word.value);
  const answer = isWhole || admin === null ? null : await askAdmin(admin, "connections", options);
  if (answer?.ok === true) return { ok: true, value: parseConnections(answer.value) };
  return word.ok ? { ok: true, value: parseCons(word.value) } : word;
}

export async function askEphemerals(
  address: ServerAddress,
  admin: AdminAddress | null,
  options: AskOptions,
): Promise<Answer<Ephemerals>> {
  const word = await askWord(address, "dump", options);
  if (word.ok) return { ok: true, value: parseDump(word.value) };
  const answer = admin === null ? word : await askAdmin(admin, "dump", options);
  return answer.ok ? { ok: true, value: readDump(answer.value) } : word;
}

function parseDump(text: string): Ephemerals {
  const owners = new Map<string, string[]>();
  let paths: string[] = [];
  for (const line of text.split("\n")) {
    if (/^0x[0-9a-f]{1,16}:$/u.test(line)) owners.set(line.slice(0, -1), (paths = []));
    else if (line.startsWith("\t/")) paths.push(line.slice(1));
  }
  return owners;
}

function readDump(body: AdminAnswer<"dump">): Ephemerals {
  const owners = Object.entries(body.session_id_to_ephemeral_paths);
  const known = owners.filter(([id]) => /^-?\d+$/u.test(id));
  return new Map(known.map(([id, paths]) => [formatHex(BigInt(id)), paths]));
}

/** Returns the connections that have a session, with the time at which each began. */
export function parseConnections(
  answer: AdminAnswer<"connections">,
): (Connection & { readonly sinceMs: number; readonly askedMs: number | undefined })[] {
  const rows = [...answer.connections, ...answer.secure_connections];
  return rows.flatMap(
    ({ session_id: id, session_hidden: isHidden = false, established, ...row }) => {
      if (id === 0 ? !isHidden : typeof id === "number" && !Number.isSafeInteger(id)) return [];
      const since = String(established);
      return {
        address: row.remote_socket_address,
        session: BigInt.asUintN(64, BigInt(id)),
        timeoutMs: row.session_timeout,
        askedMs: row.asked_timeout,
        lastOperation: row.last_operation,
        received: row.packets_received,
        sent: row.packets_sent,
        queued: row.outstanding_requests,
        sinceMs: /^\d+$/u.test(since) ? Number(since) : Date.parse(since),
      };
    },
  );
}
