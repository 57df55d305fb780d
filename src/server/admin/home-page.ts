/**
 * The admin server's home page: the server's state and its commands. Links are read-only. Resets
 * are buttons, so that no crawler or preview triggers them.
 */
import { COMMAND_ACCESS, needsLogin } from "./command-access.ts";
import type { AdminCommand } from "./commands/admin-command.ts";
import type { ProbeAnswer } from "./probes.ts";
import type { ServerFacts } from "./server-facts.ts";

export function formatHomePage(
  { config, mode, sid }: ServerFacts,
  readiness: ProbeAnswer,
  commands: readonly AdminCommand[],
): string {
  const title = config.replicated ? `Ensemble server ${sid}` : "Ensemble server";
  const causes = readiness.status === "ok" ? [] : readiness.causes;
  const urlOf = (name: string): string => escapeHtml(`${config.admin.commandUrl}/${name}`);
  const namesOf = (method: AdminCommand["method"]): string[] =>
    commands
      .filter(
        (command) => command.method === method && !needsLogin(COMMAND_ACCESS[command.names[0]]),
      )
      .map(({ names }) => names[0])
      .sort();
  const button = (name: string): string =>
    `<form method="post" action="${urlOf(name)}"><p><button>${name}</button></p></form>`;
  return [
    `<!doctype html><html lang="en"><meta charset="utf-8"><title>${title}</title>`,
    `<h1>${title}</h1>`,
    `<p>${mode === null ? "Not serving" : `Serving as ${mode}`}.</p>`,
    ...causes.map(({ code, message }) => `<p><b>${code}</b>: ${escapeHtml(message)}.</p>`),
    "<p><code>ensemble status</code> shows all servers, and the next step.</p>",
    "<h2>Reports</h2><ul>",
    ...namesOf(undefined).map((name) => `<li><a href="${urlOf(name)}">${name}</a></li>`),
    "</ul><h2>Reset statistics</h2>",
    ...namesOf("any").map(button),
    "</html>\n",
  ].join("\n");
}

function escapeHtml(text: string): string {
  return text.replace(/[&<>"]/gu, (character) => `&#${character.charCodeAt(0)};`);
}
