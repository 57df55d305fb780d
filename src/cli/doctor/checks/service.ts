/** Finds an ensemble that does not serve, and members that are down. It always runs, and first. */
import { Missing } from "../facts.ts";
import type { Facts, ServerFacts } from "../facts.ts";
import { error, gap, optional } from "../check.ts";
import type { Check, Outcome } from "../check.ts";
import { votersOf } from "../settings.ts";

export const service: Check = {
  name: "service",
  good: "the file can be used, and all servers that were asked serve",
  run: (facts) => [...judgeEnsemble(facts), ...judgeFile(facts), ...facts.servers.flatMap(judge)],
};

export const UNADDRESSED = new Missing(
  "the list of members has no client port for it",
  "name all servers with --server",
);

const cures: Readonly<Record<string, string>> = {
  connectionRefused: "Start the server, or correct the port. If it stops again, read its log",
  unknownHost: "Correct the name, or add it to the DNS",
  unreachable: "Check that the machine runs, and that no firewall drops the client port",
  silent: "Check that the port is the server's. If so, it is frozen or overloaded: restart it",
  closed: "Use --tls for a TLS port. Otherwise this address may have used up maxClientCnxns",
  tlsFailed: "Check --tls-ca, --tls-cert and --tls-server-name",
};

/** Whether servers were asked, and none of them accepts writes. */
export function isDown({ servers }: Facts): boolean {
  return servers.length > 0 && !servers.some(serves);
}

function serves({ state }: ServerFacts): boolean {
  return state.kind === "answers" && state.mode !== null && state.mode !== "read-only";
}

function judgeEnsemble(facts: Facts): Outcome[] {
  if (!isDown(facts)) return [];
  const running = facts.servers.filter(({ state }) => state.kind === "answers");
  if (running.length === 0) {
    const cure = "Check the addresses in --server, then start the servers";
    return [error([], "The ensemble is down: no server answers", cure)];
  }
  const members = running.map((server) => optional(server.members)).find(Boolean);
  const count = members
    ? `${running.length} of ${votersOf(members).length} voters`
    : `${running.length} of ${facts.servers.length} servers that were asked`;
  const cure =
    running.length < facts.servers.length
      ? "Start the servers that do not answer: a majority of the voters must run"
      : "A majority of the voters must run and reach each other: see names, ids, lists and ports";
  return [error([], `The ensemble does not serve: it has no quorum. Running: ${count}`, cure)];
}

function judgeFile({ file }: Facts): Outcome[] {
  if (file === null || file.refusal === null) return [];
  const problem = `An Ensemble server would not start: ${file.refusal}`;
  return [error(file, problem, "Correct this, and run the doctor again")];
}

function judge(server: ServerFacts): Outcome[] {
  const { state } = server;
  if (state.kind === "unaddressed") return [gap(server, UNADDRESSED)];
  if (state.kind === "silent") {
    const cure = cures[state.code] ?? "Check that this is the client port of a server";
    return [error(server, `Does not answer: ${state.message}`, cure)];
  }
  const causes = state.causes.map(({ message }) => message).join("; ");
  if (serves(server)) {
    const cure = "See the causes of /readyz in docs/admin-api.md";
    return causes === "" ? [] : [error(server, `Is not ready: ${causes}`, cure)];
  }
  const what = state.mode === "read-only" ? "serves only reads" : "does not serve";
  const why = causes === "" ? "it has no leader, or still reads its disk" : causes;
  const cure = "Fix the other findings first. The server's log shows whom it cannot reach";
  return [error(server, `Runs, but ${what}: ${why}`, cure)];
}
