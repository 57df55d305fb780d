/** Runs `ensemble status` with the addresses of all servers. */
import { askServer } from "../../../src/admin/ask-word.ts";
import { chooseConfig, listMembers, placeSeeds } from "../../../src/admin/place-members.ts";
import { evaluateStatus } from "../../../src/diagnose/status/evaluate-status.ts";
import { leaderOf, positionOf, reportOf } from "../../../src/diagnose/status/gather-status.ts";
import type { Status } from "../../../src/diagnose/status/status-result.ts";
import { clientPort } from "../servers/config-files.ts";
import type { Member } from "./member.ts";

/** Asks by `srvr more` only, because the other questions are for ZooKeeper servers. */
export async function askStatus(servers: readonly Member[]): Promise<Status> {
  const asked = servers.map(async ({ machine: { host } }) => {
    const address = { host, port: clientPort };
    let report = await askServer(address);
    // Only the simulated network splits a question of nine bytes, which then asks for no details.
    for (let tries = 0; tries < 20 && report.ok && !report.value.hasDetails; tries++) {
      report = await askServer(address);
    }
    const told = report.ok && report.value.mode !== "standalone" ? report.value : undefined;
    return {
      address,
      answer: report,
      report: told,
      id: told?.id ?? null,
      config: told?.config ?? null,
    };
  });
  const seeds = await Promise.all(asked);
  const config = chooseConfig(seeds);
  const listed = config === null ? [] : listMembers(config, seeds, false);
  const members = placeSeeds({ members: listed, config }, seeds, (a, b) => a.host === b.host);
  const probes = members.map((member) => {
    const seed = seeds.find(({ address }) => address.host === member.address?.host);
    return { member, report: seed?.answer ?? null, monitor: null };
  });
  const goal = reportOf(leaderOf(probes))?.zxid ?? 0n;
  const checked = probes.map((one) => ({
    ...one,
    isBehind: (positionOf(one, probes) ?? goal) < goal,
  }));
  return evaluateStatus({ config, probes: checked }, "ensemble doctor");
}
