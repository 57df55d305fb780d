/** What a careless person does to the members of a test ensemble. */
import { cpSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";
import type { Status } from "../../../src/diagnose/status/status-result.ts";
import { askFourLetterWord } from "../clients/four-letter-word.ts";
import { DEADLINE_MS } from "../deadline.ts";
import { ENTRY_POINT } from "../entry-point.ts";
import { eventually } from "../eventually.ts";
import { runCommand } from "../processes/run-command.ts";
import type { Program } from "./programs.ts";
import type { TestEnsemble } from "./test-ensemble.ts";

export function command(...args: string[]) {
  return runCommand(process.execPath, [ENTRY_POINT, ...args], { allowFailure: true });
}

export async function write(group: TestEnsemble, ids: number[], node: string): Promise<void> {
  const client = await group.client(ids);
  await client.create(node, "");
  await client.close();
}

/** Returns the children of the root that tests have made. */
export async function nodesOn(group: TestEnsemble, id: number): Promise<string[]> {
  const client = await group.client(id);
  await client.sync("/");
  const { children } = await client.getChildren("/");
  await client.close();
  return children.filter((name) => name !== "zookeeper").sort();
}

export function withoutServers(zooCfg: string): string {
  return zooCfg.replaceAll(/^server\..*\n/gmu, "");
}

/** Runs a member with only some of its `server.N` lines and with consent, and stops it again. */
export async function runAlone(
  group: TestEnsemble,
  id: number,
  use: () => Promise<unknown>,
  { ownLine = "", program = "ensemble" }: { ownLine?: string; program?: Program } = {},
): Promise<void> {
  const { zooCfgPath } = group.member(id);
  const text = readFileSync(zooCfgPath, "utf8");
  if (group.isRunning(id)) await group.stop(id);
  writeFileSync(zooCfgPath, `${withoutServers(text)}${ownLine}ensemble.runAlone=true\n`);
  await group.start(program, id);
  await use();
  await group.stop(id);
  writeFileSync(zooCfgPath, text);
}

export function homeOf(group: TestEnsemble, id: number): string {
  return path.join(group.member(id).dataFolder, "version-2");
}

export function replaceFolder(from: string, to: string): void {
  rmSync(to, { recursive: true, force: true });
  cpSync(from, to, { recursive: true });
}

export function givenUp(group: TestEnsemble, id: number): string[] {
  const home = homeOf(group, id);
  const names = readdirSync(home).filter((name) => name.startsWith("given-up-"));
  return names.map((name) => path.join(home, name));
}

/** Waits until `status` has this problem for a member, and returns its result. */
export async function whenReported(
  group: TestEnsemble,
  id: number,
  problem: string | null,
): Promise<Status> {
  // A server that still starts would change what `status` says about the others.
  for (const { host, ports } of group.members.filter((member) => group.isRunning(member.id))) {
    const answers = () => askFourLetterWord(host, ports.client, "srvr").then(Boolean, () => false);
    await eventually(`port ${ports.client} answers`, answers);
  }
  let status!: Status;
  const isReported = async (): Promise<boolean> => {
    const { stdout } = await command("status", "--json", "-s", group.connectString());
    status = JSON.parse(stdout) as Status;
    return status.members.find((member) => member.id === id)?.problem === problem;
  };
  await eventually(`server ${id} has the problem ${problem}`, isReported, DEADLINE_MS, 250);
  return status;
}

/** Restarts the leader of these servers, and waits until they serve again. */
export async function restartLeader(group: TestEnsemble, ids: number[]): Promise<void> {
  const leader = await group.whenLed(ids);
  await group.stop(leader);
  await group.startServer(leader);
  await group.whenServing(ids);
}
