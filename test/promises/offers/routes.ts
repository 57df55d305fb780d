/** Observes the admin commands, the probes and the four-letter words of a server. */
import type * as Config from "../../../src/config/index.ts";
import { askFourLetterWord } from "../../support/clients/four-letter-word.ts";
import { THERE, typesOf, type Facts } from "../support/facts.ts";
import { load, openClient } from "../support/version.ts";
import type { Site } from "./site.ts";

/** The list at `/commands` lacks the short names. */
const SHORT_NAMES =
  "conf config cons crst env envi gtmk icfg isro lead lsnp mntr obsr orst rest snap srst srvr stat stmk sysp wchc wchp wchs";

const QUERIES: Readonly<Record<string, string>> = {
  set_trace_mask: "?traceMask=306",
  stmk: "?traceMask=306",
  snapshot: "?streaming=false",
  transfer_leadership: "?target=1",
  end_session: "?target=0x1",
};

/** Their fields depend on the machine, or `metrics.ts` observes them. */
const STATUS_ONLY = new Set(["monitor", "system_properties"]);

/** Fields that exist only on some machines, or only after some time. */
const UNSTEADY = /\/host: body\.\w+\.\w+[.[]|\/samples: body\.\w+\[/u;

/** A later version may take a method that it refused, or do what it did not do. */
const DECLINED = [405, 501];

/** The words whose answers have lines with a name and a value. */
const NAMED_LINES = new Set(["conf", "envi", "srvr", "stat", "dirs", "wchs"]);

/** Settings that the site's server gets from its file. */
const SETTINGS = ["tickTime", "maxClientCnxns", "minSessionTimeout", "maxSessionTimeout"];

export async function observeRoutes(site: Site): Promise<Facts> {
  // A session with a node and a watch fills the lists of the answers.
  const client = await openClient(site.version, site.server.address);
  try {
    await client.create("/routes", "", { mode: "ephemeral" });
    await client.getData("/routes", { watch: () => undefined });
    return { ...(await observeHttp(site)), ...(await observeWords(site)) };
  } finally {
    await client.close();
  }
}

async function observeHttp({ server }: Site): Promise<Facts> {
  const facts: Facts = {};
  const ask = async (
    method: string,
    path: string,
    hasFields: boolean,
    body: string | null = null,
  ): Promise<number> => {
    const headers = { Authorization: "digest user:password" };
    const response = await fetch(server.adminUrl + path, { method, headers, body });
    const text = await response.text();
    const name = `${method} ${path} ${body ?? ""}`.trimEnd();
    facts[`${name}: status`] = DECLINED.includes(response.status) ? null : response.status;
    const isJson = response.headers.get("content-type")?.includes("json") === true;
    if (hasFields && isJson && response.ok) typesOf(`${name}: body`, JSON.parse(text), facts);
    return response.status;
  };
  for (const path of ["/livez", "/readyz", "/startupz", "/commands", "/commands/nonsense"]) {
    await ask("GET", path, true);
  }
  const list = await (await fetch(`${server.adminUrl}/commands`)).text();
  for (const name of list.match(/(?<=href="\/commands\/)\w+/gu) ?? []) {
    const path = `/commands/${name}${QUERIES[name] ?? ""}`;
    if ((await ask("GET", path, !STATUS_ONLY.has(name))) === 405) await ask("POST", path, true);
  }
  await ask("POST", "/commands/shed_connections", true, '{"percentage":0}');
  for (const name of SHORT_NAMES.split(" ")) {
    const response = await fetch(`${server.adminUrl}/commands/${name}${QUERIES[name] ?? ""}`);
    await response.arrayBuffer();
    facts[`/commands/${name}`] = response.status === 404 ? null : THERE;
  }
  return Object.fromEntries(Object.entries(facts).filter(([name]) => !UNSTEADY.test(name)));
}

async function observeWords({ version, server }: Site): Promise<Facts> {
  const { FOUR_LETTER_WORDS } = await load<typeof Config>(version, "src/config/index.ts");
  const facts: Facts = {};
  for (const word of FOUR_LETTER_WORDS) {
    // `stmk` reads a number of eight bytes.
    const request = word === "stmk" ? `${word}\0\0\0\0\0\0\0\x01` : word;
    const answer = await askFourLetterWord("127.0.0.1", server.port, request);
    facts[`word ${word}`] = ["ruok", "isro"].includes(word) ? answer : answer !== "" || null;
    if (!NAMED_LINES.has(word)) continue;
    for (const [, name = "", value] of answer.matchAll(/^([a-z][\w ./]*)[:=](.*)$/gimu)) {
      facts[`word ${word}: ${name}`] = SETTINGS.includes(name) ? value : THERE;
    }
  }
  return facts;
}
