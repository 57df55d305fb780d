/**
 * `ensemble adopt`: looks at a running ZooKeeper ensemble, and prints the Ensemble that takes it
 * over. It changes no node and no setting, and needs no Kubernetes.
 */
import { dump } from "js-yaml";
import { askMember, askServer, findMembers, type Member } from "../../admin/index.ts";
import {
  countOf,
  formatBytes,
  formatAddress,
  wrongValue,
  EnsembleError,
  parsePort,
} from "../../base/index.ts";
import { decodeProperties } from "../../config/index.ts";
import {
  findRefusals,
  planAdoption,
  allowsTtlNodes,
  parseSettings,
  readOldServer,
  type Finding,
  type Adoption,
  type Naming,
  type OldEnsemble,
  type Settings,
} from "../../operator/adopt/index.ts";
import { readUserBytes } from "../../system/files/index.ts";
import { escapeLine } from "../../system/index.ts";
import { ExitCode } from "../exit-code.ts";
import { readAccess } from "../shared/access/read-access.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { Output, type OutputFlags } from "../shared/output/output.ts";

export interface AdoptFlags extends OutputFlags, Naming {
  readonly adminPort?: string;
  readonly zooCfg?: string;
  readonly authFile?: string;
}

const HEADINGS: Readonly<Record<Finding["kind"], string>> = {
  blocks: "This blocks the import:",
  prepare: "Before you apply it:",
  differs: "This will differ:",
};

export async function runAdopt(seeds: string, flags: AdoptFlags, deps: CommandDeps): Promise<void> {
  checkNames(flags);
  const adoption = planAdoption(await readOldServers(seeds, flags, deps), flags);
  const output = new Output(flags, deps);
  output.result(adoption, formatManifest);
  if (!output.isJson) for (const line of formatFindings(adoption)) output.remark(line);
  if (adoption.findings.some(({ kind }) => kind === "blocks")) deps.setExitCode(ExitCode.refused);
}

/** Only Kubernetes evaluates the schema's rules for names, and that would be too late. */
export function checkNames({ name, namespace }: Naming): void {
  const expected = "lower-case letters, digits and '-'";
  if (!/^[a-z](?:[a-z0-9-]{0,38}[a-z0-9])?$/u.test(name)) {
    throw wrongValue("--name", name, `at most 40 ${expected}, beginning with a letter`);
  }
  if (namespace !== undefined && !/^[a-z0-9-]{1,63}$/u.test(namespace)) {
    throw wrongValue("--namespace", namespace, expected);
  }
}

async function readOldServers(
  seeds: string,
  flags: AdoptFlags,
  deps: CommandDeps,
): Promise<OldEnsemble> {
  const { auth } = readAccess(flags, deps.env);
  const login = auth.find(({ scheme }) => scheme === "digest");
  if (flags.authFile !== undefined && login === undefined) {
    throw wrongValue("--auth-file", flags.authFile, "a file with the line digest:user:password");
  }
  const more = new Map(readZooCfg(flags.zooCfg));
  const adminPorts = readPorts(flags.adminPort);
  const { members, config } = await findMembers(seeds, { auth, timeoutMs: 5000 });
  const foreignMember = members.find(({ isForeign }) => isForeign === true);
  if (foreignMember !== undefined) {
    throw new EnsembleError(
      "usage",
      `${foreignMember.name} belongs to another ensemble: remove it from the list`,
    );
  }
  for (const member of members.filter(({ confirm }) => confirm)) {
    const answer = await askMember(member, {});
    if (answer.ok || answer.code !== "unconfirmed" || answer.unprovenReport?.mode === null)
      continue;
    throw new EnsembleError(
      "usage",
      `Cannot use ${member.name}: ${answer.message}. List all servers`,
    );
  }
  const answers = await Promise.all(
    members.map((member, index) =>
      readOldServer(withAdmin(member, adminPorts[index] ?? adminPorts[0])),
    ),
  );
  const servers = answers
    .filter((server) => server !== null)
    .sort((a, b) => Number(b.report.mode === "leader") - Number(a.report.mode === "leader"));
  const first = members.find(({ name }) => name === servers[0]?.name)?.address;
  if (first === undefined || first === null) throw await notServingError(members);
  if (await allowsTtlNodes(first)) more.set("extendedTypesEnabled", "true");
  const addresses = members.flatMap(({ address }) =>
    address === null ? [] : formatAddress(address),
  );
  return {
    members,
    config,
    servers,
    more,
    hasAllSettings: flags.zooCfg !== undefined || servers[0]?.hasAllSettings === true,
    refusals: await findRefusals(addresses, login === undefined ? null : String(login.auth)),
    hasCredentials: login !== undefined,
  };
}

function readZooCfg(file: string | undefined): Settings {
  if (file === undefined) return new Map();
  return parseSettings(decodeProperties(readUserBytes(file), file), file);
}

function readPorts(text: string | undefined): number[] {
  const ports = text?.split(",").map((part) => parsePort(part.trim())) ?? [];
  if (ports.every((port) => port !== null)) return ports;
  throw wrongValue(
    "--admin-port",
    text ?? "",
    "a port, or a comma-separated list with one per server",
  );
}

function withAdmin(member: Member, port: number | undefined): Member {
  const { address } = member;
  return address === null || port === undefined
    ? member
    : { ...member, admin: { ...address, port } };
}

async function notServingError(members: readonly Member[]): Promise<EnsembleError> {
  const lines = members.map(async ({ name, address }) => {
    const answer = address === null ? null : await askServer(address);
    const reason = answer?.ok === false ? answer.message : "running, but has no quorum";
    return escapeLine(`  ${name}: ${reason}`);
  });
  const problem = "No server is serving on a plaintext port, which an import requires";
  return new EnsembleError("notServing", [problem, ...(await Promise.all(lines))].join("\n"));
}

function formatManifest({ manifest, sizes: { nodes, dataBytes } }: Adoption): string[] {
  const data = dataBytes === null ? "" : ` with ${formatBytes(dataBytes)}`;
  const hint = "# set to true when all clients know the new address";
  return [
    `# Takes over a running ZooKeeper ensemble of ${countOf(nodes, "node")}${data}.`,
    `${dump(manifest).trimEnd()} ${hint}`,
  ];
}

export function formatFindings({ findings }: Pick<Adoption, "findings">): string[] {
  return Object.entries(HEADINGS).flatMap(([kind, heading]) => {
    const lines = findings
      .filter((one) => one.kind === kind)
      .flatMap(({ about, message, cure: fix }) => [
        `  ${about}: ${message}`,
        ...(fix ? [`    ${fix}`] : []),
      ]);
    return lines.length === 0 ? [] : ["", heading, ...lines.map(escapeLine)];
  });
}
