/** The safety rules about ports. A port on loopback does not count as open. */
import { isLoopback } from "../../base/index.ts";
import {
  admitsAnonymous,
  admitsWithoutCertificate,
  type ClientAccess,
} from "../../config/index.ts";
import type { SafetyFacts, SafetyRule } from "./safety-rule.ts";

/** Four-letter words that list sessions. */
const REVEALING_WORDS = ["cons", "dump", "wchc", "wchp"];

export const PORT_RULES: readonly SafetyRule[] = [
  {
    code: "plain_client_port",
    find: (facts) => hasPlainClients(facts) && "Clients can connect without TLS",
    advice: "Move them to secureClientPort, then remove clientPort or bind it to loopback",
  },
  ...(
    [
      ["digest_without_tls", "digest", "Passwords"],
      ["tokens_without_tls", "jwt", "Tokens"],
    ] as const
  ).map(([code, scheme, secrets]): SafetyRule => ({
    code,
    find: (facts) =>
      hasPlainClients(facts) &&
      facts.config.auth.schemes.has(scheme) &&
      `${secrets} (${scheme} scheme) are accepted in clear text`,
    advice: "Close the plaintext client port, or disable the scheme",
  })),
  {
    code: "anonymous_clients",
    find: (facts) =>
      admitsAnonymous(accessOf(facts)) && "Clients can connect without authentication",
    advice: "Require certificates, or set enforce.auth.schemes without ip and digest",
  },
  {
    code: "revealing_words",
    find: (facts) => {
      const words = REVEALING_WORDS.filter((word) => facts.config.live.fourLetterWords.has(word));
      const isOpen = words.length > 0 && admitsWithoutCertificate(accessOf(facts));
      return isOpen && `Anyone can list sessions with ${words.join(", ")}`;
    },
    advice: "Remove these words from 4lw.commands.whitelist to hide the clients",
  },
  {
    code: "open_sessions",
    find: (facts) =>
      facts.hasGuessableSessions &&
      admitsWithoutCertificate(accessOf(facts)) &&
      "Some sessions accept ZooKeeper's password, which anyone can compute from their id",
    advice: "Upgrade and start all members, and see 'ensemble docs security/session-keys'",
  },
  {
    code: "plain_quorum",
    find: (facts) =>
      hasOpenQuorumPorts(facts) &&
      (facts.tls.quorum?.settings.takesPlain !== false || facts.plainLinkCount > 0) &&
      "Servers can exchange data without TLS",
    advice: "Set sslQuorum, transfer the leadership, then remove portUnification",
  },
  {
    code: "anonymous_servers",
    find: (facts) => {
      const { config, tls } = facts;
      if (!hasOpenQuorumPorts(facts) || checksServers(facts)) return false;
      if (config.takesJoiners) return "With ensemble.joiners, non-members get all data";
      const takesAnyName = config.reconfigEnabled && tls.quorum?.settings.checksAccepted === false;
      return takesAnyName && "Any certificate of the quorum's CA gets all data";
    },
    advice: "Remove ensemble.joiners, and keep ssl.quorum.hostnameVerification on",
  },
  {
    code: "plain_admin_port",
    find: (facts) =>
      hasOpenAdminPort(facts) &&
      facts.config.admin.https?.takesPlain !== false &&
      "The admin server accepts plain HTTP",
    advice: "Set admin.forceHttps, or bind admin.serverAddress to loopback",
  },
  {
    code: "anonymous_admin",
    find: (facts) => {
      const { https } = facts.config.admin;
      const isGuarded = https?.takesPlain === false && https.clientAuth === "need";
      return (
        hasOpenAdminPort(facts) &&
        !isGuarded &&
        "Anyone can read settings and client addresses at the admin port"
      );
    },
    advice: "Set admin.forceHttps and admin.needClientAuth, or bind the port to loopback",
  },
  {
    code: "plain_metrics_port",
    find: ({ config: { metrics } }) =>
      metrics.provider === "prometheus" &&
      metrics.port !== null &&
      isReachable(metrics.host) &&
      "Metrics are served with plain HTTP",
    advice: "Set metricsProvider.httpsPort instead of metricsProvider.httpPort",
  },
];

/** The DNS is not asked, so every name but `localhost` counts. Null means all interfaces. */
function isReachable(host: string | null): boolean {
  return host === null || !isLoopback(host);
}

type ClientPorts = Pick<SafetyFacts, "config" | "own">;

/** Whether other machines reach the client ports only with a certificate. */
export function needsCertificate(facts: ClientPorts): boolean {
  return facts.config.tls?.clientAuth === "need" && !hasPlainClients(facts);
}

function hasPlainClients(facts: ClientPorts): boolean {
  return hasOpenClientPort(facts) && !facts.config.isClientTlsRequired;
}

function hasOpenClientPort({ config, own }: ClientPorts): boolean {
  const wasOpen = config.clientPort !== null && isReachable(config.clientPortAddress);
  if (own?.clientAddress === undefined) return wasOpen;
  // A reconfiguration may have moved the port since the start. The external port stays.
  return isReachable(own.clientAddress.host) || (wasOpen && config.externalPort !== null);
}

function accessOf(facts: SafetyFacts): ClientAccess {
  const { secureClientPort, secureClientPortAddress, tls, auth } = facts.config;
  const isSecureOpen = secureClientPort !== null && isReachable(secureClientPortAddress);
  return {
    isOpen: isSecureOpen || hasOpenClientPort(facts),
    takesPlain: hasPlainClients(facts),
    needsCertificate: tls?.clientAuth === "need",
    requiredSchemes: auth.requiredSchemes,
  };
}

function hasOpenQuorumPorts({ config, own }: SafetyFacts): boolean {
  if (!config.replicated) return false;
  return (
    config.quorumListenOnAllIps || (own?.addresses ?? []).some(({ host }) => isReachable(host))
  );
}

function checksServers({ config, tls }: SafetyFacts): boolean {
  if (config.quorumSasl?.isRequired === true) return true;
  const settings = tls.quorum?.settings;
  return (
    settings?.takesPlain === false && settings.clientAuth === "need" && settings.checksAccepted
  );
}

function hasOpenAdminPort({ config: { admin } }: SafetyFacts): boolean {
  return admin.isEnabled && isReachable(admin.address);
}
