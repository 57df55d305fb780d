/**
 * The admin commands about TLS: `tls` shows what is loaded and which connections use it, and
 * `tls_members` shows which members are ready for it. ZooKeeper has no such commands.
 */
import type { X509Certificate } from "node:crypto";
import { describeNames, probeMembers } from "../../tls/index.ts";
import type { Credentials, MemberProbe } from "../../tls/index.ts";
import type { ReadinessCause } from "../readiness.ts";
import type { ServerFacts } from "../server-facts.ts";
import type { AdminCommand, CommandContext, CommandResult } from "./admin-command.ts";

export function createTlsCommands(): AdminCommand[] {
  // Callers at the same time share one round of handshakes.
  let probing: Promise<MemberProbe[]> | undefined;
  const reportMembers = async ({ facts }: CommandContext): Promise<CommandResult> => {
    const { quorum } = facts.tls;
    if (quorum === null) {
      const error = "Quorum TLS is not enabled on this server: set portUnification or sslQuorum";
      return { statusCode: 409, data: { error } };
    }
    const { servers } = facts.parts?.ensemble.active ?? facts.config;
    probing ??= probeMembers(quorum, servers, facts.sid).finally(() => (probing = undefined));
    const members = (await probing).map(({ sid, ...probe }) => ({ id: sid, ...probe }));
    return { data: { ready: members.every(({ problem }) => problem === null), members } };
  };
  return [
    { names: ["tls"], needsServer: false, run: reportTls },
    { names: ["tls_members"], needsServer: false, run: reportMembers },
  ];
}

/**
 * Returns the problems of TLS that need attention. They leave a server ready: all servers may get
 * the same bad files at the same time, and they still serve.
 */
export function findTlsWarnings({ tls, gate }: ServerFacts): ReadinessCause[] {
  const warnings: ReadinessCause[] = [];
  for (const { use, refusal, problems } of tls.all) {
    if (refusal !== null) {
      const message = `Failed to reload the ${use} TLS files: ${refusal}`;
      warnings.push({ code: "tls-files-refused", message });
    }
    for (const { message } of problems) {
      warnings.push({ code: "tls-files-flawed", message: `In ${use} TLS, ${message}` });
    }
  }
  if (tls.quorum?.settings.dialsTls === true && gate.plainLinks.length > 0) {
    const advice = "Set sslQuorum on all servers, then transfer the leadership";
    warnings.push({
      code: "plain-links",
      message: `Plaintext peer connections are open. ${advice}`,
    });
  }
  return warnings;
}

/** Returns what the operator needs to change TLS modes and rotate CAs in a safe order. */
export function summariseTls({ tls: { quorum, client }, gate }: ServerFacts) {
  const fingerprintsOf = ({ files }: Credentials) => ({
    certificate: files.own.fingerprint256,
    trusted: files.trusted.map(({ fingerprint256 }) => fingerprint256),
  });
  return {
    ssl_quorum: quorum?.settings.dialsTls ?? false,
    port_unification: quorum?.settings.takesPlain ?? false,
    plain_links: gate.plainLinks.length,
    quorum: quorum && fingerprintsOf(quorum),
    client: client && fingerprintsOf(client),
  };
}

function reportTls({ facts }: CommandContext): CommandResult {
  const { all, quorum } = facts.tls;
  for (const credentials of all) credentials.refresh();
  const data = {
    ssl_quorum: quorum?.settings.dialsTls ?? false,
    port_unification: quorum?.settings.takesPlain ?? false,
    loaded: Object.fromEntries(all.map((one) => [one.use, describeCredentials(one)])),
    connections: facts.gate.connections.map(({ kind, remote, sid, isTls, certificate }) => ({
      port: kind,
      remote,
      id: sid ?? null,
      tls: isTls,
      fingerprint: certificate?.fingerprint256 ?? null,
    })),
    warnings: findTlsWarnings(facts),
  };
  return { data };
}

function describeCredentials({ files, refusal }: Credentials): object {
  return {
    certificate: describeCertificate(files.own),
    keys: files.keys.map((pair) => ({
      ...describeCertificate(pair.own),
      accepts: files.accepting.plan.serving.includes(pair),
      dials: files.dialling?.pair === pair,
    })),
    trusted: files.trusted.map(describeCertificate),
    revocation_lists: files.lists.map(({ fingerprint }) => ({ fingerprint })),
    refusal,
  };
}

function describeCertificate(certificate: X509Certificate): object {
  return {
    fingerprint: certificate.fingerprint256,
    names: describeNames(certificate),
    expires: certificate.validToDate.toISOString(),
  };
}
