/** Every admin command, four-letter word and scrape, taken from the server's own tables. */
import { connect } from "node:net";
import { text as readText } from "node:stream/consumers";
import { ADMIN_COMMANDS } from "../../src/admin/commands.ts";
import { FOUR_LETTER_WORDS } from "../../src/config/index.ts";
import { askAdmin } from "../../test/support/clients/admin-client.ts";
import { SUPER_LOGIN, type Stage, type Survey } from "./each-turn.ts";
import { LIMIT_MS } from "./servers.ts";

/** For the commands and words that do no work without one. */
const ARGUMENTS: Readonly<Record<string, string>> = {
  "sessions?others": "=true",
  "sessions?session": "=0x1",
  end_session: "?target=0x2",
  stmk: "\0".repeat(8),
};
const COMMANDS = [...Object.keys(ADMIN_COMMANDS), "sessions?others=true&filter=absent"];
const WORDS = [...FOUR_LETTER_WORDS, "cons more", "srvr more", "srvr more tenants"];
const SHED_BODY = Buffer.from('{"percentage": 50}');
/** These change the server, and so come last. */
const CHANGES = ["end_session", "snapshot", "shed_connections"];

type Ask = (stage: Stage) => Promise<string | undefined>;

/** A report is asked without a login, which hides names, and with one. */
function command(name: string): Ask {
  return async ({ adminPort }) => {
    const path = `/commands/${name}${ARGUMENTS[name] ?? ""}`;
    const takesGet = (await askAdmin(adminPort, path)).statusCode !== 405;
    const { statusCode } = await askAdmin(adminPort, path, {
      method: takesGet ? "GET" : "POST",
      headers: { authorization: `digest ${SUPER_LOGIN}` },
      ...(name === "shed_connections" && { body: SHED_BODY }),
    });
    if (statusCode === 500) throw new Error("The command failed");
    return statusCode === 200 ? undefined : `status ${statusCode}`;
  };
}

function word(name: string): Ask {
  return async ({ address: { host, port } }) => {
    const socket = connect({ host, port, signal: AbortSignal.timeout(LIMIT_MS) });
    socket.write(name + (ARGUMENTS[name] ?? ""));
    const text = await readText(socket);
    if (text === "" || text.includes("is not executed")) throw new Error(`It answered "${text}"`);
    return undefined;
  };
}

const scrape: Ask = async ({ metricsPort }) => {
  const { statusCode } = await askAdmin(metricsPort, "/metrics");
  if (statusCode !== 200) throw new Error(`Status ${statusCode}`);
  return undefined;
};

const commandsOf = (names: readonly string[]) =>
  names.map((name) => [`/commands/${name}`, command(name)] as const);

const reports: readonly (readonly [name: string, ask: Ask])[] = [
  ...commandsOf(COMMANDS.filter((name) => !CHANGES.includes(name))),
  ...WORDS.map((name) => [name, word(name)] as const),
  ["/metrics", scrape],
];

const allAtOnce: Ask = async (stage) => {
  await Promise.all(reports.map(([, ask]) => ask(stage)));
  return undefined;
};

export const REPORT_ITEMS: Survey = new Map([
  ...reports,
  ["all of these at once", allAtOnce],
  ...commandsOf(CHANGES),
]);
